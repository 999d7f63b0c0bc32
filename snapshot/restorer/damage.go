package restorer

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"

	"holdfast/snapshot"
	"holdfast/snapshot/filesys"
)

// This file holds the rule of where a file with missing data goes, with Options.Partial.
//
// SPEC: A file that is written with gaps counts as failed. It replaces nothing but an earlier such file, and is
// dated 1980-03-01, so that every later restore writes it again.

// damagedTime is the time of such a file. Its seconds are whole and even, so that coarse clocks keep it.
var damagedTime = snapshot.Time{320_760_000, 0} // 1980-03-01

// Why a damaged file was not written.
var (
	errNothingLeft = errors.New("none of its data is available")
	errOccupied    = errors.New("another file has its name and was kept")
	errHasMore     = errors.New("a damaged file of that name may have data that is missing now, and was kept")
	errUnmarked    = errors.New("the target does not keep the date that marks a damaged file")
)

// Gap is a range of a file whose data is missing.
type Gap struct {
	Offset, Length int64
	Lost           bool // for good, by Options.Lost
}

// Damage is the failure of a file that was read with Options.Partial.
type Damage struct {
	Gaps []Gap // ascending
	// Unwritten says why the file is not in the target. If it is nil, the file is there with zeros in the gaps.
	Unwritten error

	lost, other error // the source's first error of each kind
}

// Missing returns the number of bytes in the gaps.
func (d *Damage) Missing() (n int64) {
	for _, g := range d.Gaps {
		n += g.Length
	}
	return n
}

func (d *Damage) Error() string {
	state := "written with zeros in their place"
	if d.Unwritten != nil {
		state = "not written: " + d.Unwritten.Error()
	}
	return fmt.Sprintf("%d bytes are missing; %s: %v", d.Missing(), state, errors.Join(d.lost, d.other))
}

// Unwrap returns the source's errors.
func (d *Damage) Unwrap() error { return errors.Join(d.lost, d.other) }

// add notes a gap after all others.
func (d *Damage) add(g Gap, err error) {
	switch {
	case g.Lost && d.lost == nil:
		d.lost = err
	case !g.Lost && d.other == nil:
		d.other = err
	}
	if n := len(d.Gaps) - 1; n >= 0 && d.Gaps[n].Lost == g.Lost && d.Gaps[n].Offset+d.Gaps[n].Length == g.Offset {
		d.Gaps[n].Length += g.Length
		return
	}
	d.Gaps = append(d.Gaps, g)
}

// fillPartial is fill that goes on where the source fails. The error is a *Damage if there are gaps.
func (r *restoring) fillPartial(ctx context.Context, f *os.File, j *restoreJob, with filling) error {
	s := &salvage{options: &r.options}
	if with.found {
		s.part, s.copies = f, append(s.copies, f)
	}
	if there := j.openFound(); there != nil {
		defer there.Close()
		s.copies = append(s.copies, there)
	}
	with.salvage = s
	if err := r.fill(ctx, f, &j.node, with); err != nil || len(s.damage.Gaps) == 0 {
		return err
	}
	if err := syncFile(f); err != nil {
		return onTarget(err)
	}
	return &s.damage
}

// openFound opens the regular file that has the job's name; nil if there is none.
func (j *restoreJob) openFound() *os.File {
	if !j.spot.found {
		return nil
	}
	if info, err := j.dir.folder.Lstat(j.spot.name); err != nil || !info.Mode().IsRegular() {
		return nil
	}
	f, _ := j.dir.folder.Open(j.spot.name) // it only helps
	return f
}

// placeDamaged marks a damaged file and gives it its name. Owner and mode come last: a part that
// has them is not continued.
func (r *restoring) placeDamaged(j *restoreJob, temp string) error {
	marked := *j
	marked.damaged, marked.node.MTime = true, damagedTime
	marked.node.Mode &^= 0o6000 // a program with gaps must not run with its owner's rights, or with capabilities
	marked.node.Xattrs = slices.DeleteFunc(slices.Clone(j.node.Xattrs), func(x snapshot.Xattr) bool { return string(x.Name) == snapshot.CapabilityXattr })
	h, err := openHandle(j.dir.folder, temp, snapshot.File)
	if err != nil {
		return onTarget(err)
	}
	defer h.close()
	r.miss(j.path(), "time", h.setTime(damagedTime))
	if info, err := j.dir.folder.Lstat(temp); err != nil || !isDamaged(info) {
		return errUnmarked
	}
	if err := r.rename(&marked, temp); err != nil {
		return err
	}
	h.name = marked.spot.name
	r.setMeta(h, &marked.node, j.path())
	r.renamed(j.path(), marked.spot)
	return nil
}

// obstacle returns why a file with these gaps must not replace what was found at its name. An earlier
// damaged file may hold the last copy of data that cannot be checked, as when a chunk list is lost.
func (j *restoreJob) obstacle(ctx context.Context, gaps []Gap) error {
	info, err := j.dir.folder.Lstat(j.spot.name)
	if !j.spot.found || err != nil {
		return nil
	}
	if !isDamaged(info) {
		return errOccupied
	}
	there := j.openFound()
	if there == nil {
		return errHasMore
	}
	defer there.Close()
	buf := make([]byte, filesys.HoleRead)
	for _, g := range gaps {
		if verifyZeros(ctx, there, g.Offset, min(g.Offset+g.Length, info.Size()), buf) != nil {
			return errHasMore
		}
	}
	return nil
}

// keepDamaged puts a damaged file in its place if it may, and returns the failure to list.
func (r *restoring) keepDamaged(ctx context.Context, j *restoreJob, temp string, d *Damage) error {
	if d.Missing() >= snapshot.SumLengths(j.node.Pieces()) {
		d.Unwritten = errNothingLeft
	} else if d.Unwritten = j.obstacle(ctx, d.Gaps); d.Unwritten == nil {
		d.Unwritten = r.placeDamaged(j, temp)
	}
	stays := strings.HasPrefix(temp, partPrefix) && !errors.Is(d.Unwritten, errNothingLeft) // it may hold chunks that are lost since
	if d.Unwritten != nil && !stays {
		j.dir.folder.Root().Remove(temp)
	}
	if errors.Is(d.Unwritten, snapshot.ErrFull) {
		return d.Unwritten
	}
	return d
}

// isDamaged reports whether a restore wrote a file with gaps, and nothing has changed it since.
func isDamaged(info fs.FileInfo) bool {
	return info.Mode().IsRegular() && snapshot.TimeOf(info.ModTime()) == damagedTime
}

// isIncomplete reports whether a restore has left a file that must be written again.
func isIncomplete(info fs.FileInfo) bool { return isUnfinished(info) || isDamaged(info) }
