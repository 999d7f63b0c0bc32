package unattended

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"holdfast/cmd/holdfast/cli"
	"holdfast/health/timeralarm"
	"holdfast/internal/system/timer"
	"holdfast/internal/unitkind"
	"holdfast/node/nodehost"
)

// Repair is what an installed unit needs in order to run this program.
type Repair struct {
	timer.Unit
	Next   string // the program that it is to start
	Broken bool   // it cannot run; otherwise it only starts another program
}

// Repairs lists the units of this home that a repair would change.
func Repairs(ctx context.Context) (all []Repair, _ error) {
	h, err := cli.Home()
	if err != nil {
		return nil, err
	}
	program, err := Program()
	if err != nil {
		return nil, err
	}
	for _, u := range timeralarm.Installed(h.Dir) {
		if r := repairOf(u, u.Faults(ctx), program); r.Broken || r.Next != u.Program {
			all = append(all, r)
		}
	}
	return all, nil
}

func repairOf(u timer.Unit, faults []timer.Fault, program string) Repair {
	has := func(some ...timer.Fault) bool {
		return slices.ContainsFunc(faults, func(f timer.Fault) bool { return slices.Contains(some, f) })
	}
	cannotStart := has(timer.ProgramGone, timer.ProgramBarred, timer.StartFailed)
	r := Repair{Unit: u, Next: u.Program, Broken: cannotStart || has(timer.TurnedOff) || u.Service && has(timer.Unlisted)}
	mayHaveAccount := !u.User && unitkind.Of(u.Name) == unitkind.Node
	mayBeBarred := mayHaveAccount && !isPublic(program)
	if cannotStart || !mayBeBarred && supersedes(program, u.Program) {
		r.Next = program
	}
	return r
}

// isPublic reports whether every account can start a program, even in a service that may not see the home folders.
func isPublic(program string) bool {
	file, err := filepath.EvalSymlinks(program)
	if err != nil {
		return false
	}
	for _, path := range []string{program, file} {
		for ; path != filepath.Dir(path); path = filepath.Dir(path) {
			info, err := os.Stat(path)
			if err != nil || info.Mode()&0o005 == 0 || path == "/home" || path == "/root" {
				return false
			}
		}
	}
	return true
}

// Apply carries a repair out.
func (r Repair) Apply(ctx context.Context) error {
	if err := r.Repair(ctx, r.Next); err != nil {
		return fmt.Errorf("repair %s: %w; %s", r.Name, err, r.Log())
	}
	return nil
}

// FollowProgram points the units whose program is gone to this one. It leaves those that were turned off.
func FollowProgram(ctx context.Context, a *cli.App) {
	h, homeless := cli.Home()
	program, err := Program()
	if errors.Join(homeless, err) != nil {
		return // the installation that follows reports that
	}
	for _, u := range timeralarm.Installed(h.Dir) {
		if _, err := os.Stat(u.Program); !errors.Is(err, os.ErrNotExist) || u.IsTurnedOff(ctx) {
			continue
		}
		if err := u.Repair(ctx, program); err != nil {
			a.Warn("%s still starts %s, which is gone: %v", u.Name, u.Program, err)
		}
	}
}

// supersedes reports whether a program should take the place of another one that works. A temporary one should not.
func supersedes(program, other string) bool {
	return !nodehost.IsTemporary(program) && !isSameProgram(program, other)
}

// isSameProgram also reports true if one of the two cannot be read.
func isSameProgram(a, b string) bool {
	first, missing := os.Stat(a)
	second, err := os.Stat(b)
	if missing != nil || err != nil || os.SameFile(first, second) {
		return true
	}
	if first.Size() != second.Size() {
		return false
	}
	one, unread := os.ReadFile(a)
	two, err := os.ReadFile(b)
	return unread != nil || err != nil || bytes.Equal(one, two)
}

// RunsEarlierProgram reports whether a process of holdfast runs a file that has since been replaced or removed,
// or another program than this one. It knows that only on Linux.
func RunsEarlierProgram(pid int) bool {
	process := "/proc/" + strconv.Itoa(pid)
	file, unread := os.Readlink(process + "/exe")
	program, err := Program()
	if unread != nil || err != nil || !strings.Contains(file[strings.LastIndexByte(file, '/')+1:], "holdfast") {
		return false // the number may be that of a container, or have passed to another program
	}
	return strings.HasSuffix(file, " (deleted)") || supersedes(program, process+"/exe")
}
