package setupcmd

import (
	"errors"
	"strings"

	"github.com/spf13/pflag"

	"holdfast/cmd/holdfast/internal/app/move"
	"holdfast/cmd/holdfast/internal/exit"
	"holdfast/cmd/holdfast/internal/fromcopy"
)

// This file holds the owner's choice in a move from a copy whose history has forked.

func (f *flags) defineBranches(fl *pflag.FlagSet) {
	f.from.AddBranch(fl)
	fl.StringVar(&f.from.OtherBranch, "other-branch", "", "if a copy's history has forked: `keep` or reject the snapshots of the branches that are not taken")
}

func (f *flags) checkBranches() error {
	if f.from.Address == "" && f.from.Branch+f.from.OtherBranch != "" {
		return exit.Usagef("--branch and --other-branch need --%s", fromOffsiteFlag)
	}
	switch move.Answer(f.from.OtherBranch) {
	case "", move.Keep, move.Reject:
		return nil
	}
	return exit.Usagef("--other-branch %.40q: give keep or reject", f.from.OtherBranch)
}

// reviewBranches asks for the choice before the long part.
func (m *mover) reviewBranches(s move.Survey) error {
	if m.shown == "" {
		fromcopy.PrintFork(m.App, s.Fork)
	}
	if !s.Undecided || m.anyway || m.noSwitch || m.timers.Dry {
		return nil
	}
	return exit.WithHint(errors.New("nothing was carried: "+strings.Join(s.Doubts, "; ")), exit.Network,
		"add that to the same command; holdfast recover --offsite with --list shows the snapshots of each branch")
}
