package fromcopy

import (
	"errors"
	"fmt"

	"github.com/spf13/pflag"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/prose"
	"holdfast/internal/typed"
	"holdfast/ledger"
	"holdfast/offsite/branch"
	"holdfast/vault/replica/history"
)

// AddBranch defines --branch.
func (f *Flags) AddBranch(fl *pflag.FlagSet) {
	fl.StringVar(&f.Branch, "branch", "", "if a copy's history has forked: take the branch with this `ID` (default: the newest)")
}

// ExplainBranch gives a wrong value of --branch its exit code and hint.
func ExplainBranch(err error) error {
	if errors.Is(err, branch.ErrUnknown) {
		return exit.WithHint(fmt.Errorf("--branch %w", err), exit.Usage, "without --branch, the command names the branches, if there are several")
	}
	return err
}

// BranchMessage is printed for each branch of a history that has forked, by recover, vault move and offsite run --other-branch.
type BranchMessage struct {
	ID            string   `json:"id"`             // of its newest entry; --branch takes it
	Taken         bool     `json:"taken"`          // this command restores or moves it
	Last          cli.Time `json:"last"`           // when that entry was certified
	Snapshots     int      `json:"snapshots"`      // with objects; the first branch also counts what the branches share
	BucketCommits int      `json:"bucket_commits"` // counted as the snapshots are
	Holds         int      `json:"holds"`          // entries that put a hold on a snapshot
	OwnerChanges  int      `json:"owner_changes"`  // of devices and rules
}

// MessageType implements cli.Message.
func (BranchMessage) MessageType() string { return "branch" }

// DescribeBranch counts a branch's own entries.
func DescribeBranch(b branch.Branch) BranchMessage {
	m := BranchMessage{ID: b.Newest().CID().Hex(), Last: cli.Time(b.Newest().Time)}
	for _, e := range b.Own {
		switch l := (history.Link{Entry: e.Entry}); {
		case l.IsSnapshot():
			m.Snapshots++
		case l.IsBucketCommit():
			m.BucketCommits++
		case e.Kind == ledger.KindHold:
			m.Holds++
		case !e.Kind.OfDevice():
			m.OwnerChanges++
		}
	}
	return m
}

// PrintBranch prints a branch in one line.
func PrintBranch(a *cli.App, b branch.Branch, isTaken bool) {
	m := DescribeBranch(b)
	m.Taken = isTaken
	a.Report(m, func() {
		has := counted(tally{m.Snapshots, "snapshot"}, tally{m.BucketCommits, "bucket commit"}, tally{m.Holds, "hold"})
		a.PrintFolded("  ", fmt.Sprintf("branch %.8s%s, up to %s%s", m.ID, prose.Mark(isTaken, " (taken)"), typed.FormatTime(b.Newest().Time), prose.Mark(has != "", ": "+has)))
	})
}

// PrintFork names the branches, if there are several.
func PrintFork(a *cli.App, f branch.Fork) {
	if len(f.All) < 2 {
		return
	}
	if f.IsOpen() {
		a.Warn("the history has forked: the machine was set back, or an intruder had its keys; --branch ID takes a branch, and --as-of TIME leaves out later uploads")
	} else {
		a.Warn("the history has forked, and the vault's rules were renewed with the kit since; if that was not you, see --branch ID and --as-of TIME")
	}
	for i, b := range f.All {
		PrintBranch(a, b, i == f.Chosen)
	}
}
