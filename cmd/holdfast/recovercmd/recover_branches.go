package recovercmd

import (
	"errors"
	"fmt"
	"slices"

	"holdfast/app/messages"
	"holdfast/cmd/holdfast/exit"
	"holdfast/recovery/offline"
	"holdfast/vault/datakind"
)

// judgeBranches ends a recovery that has chosen among branches itself. While a fork is open, times do not settle which
// is the later one: a machine that was set back may have had its clock set back too.
//
// SPEC: A recovery does not exit with 0 if it has passed over later data, or an open branch, unasked.
func (d *deadDisks) judgeBranches(f offlineFlags, err error) error {
	isAsked := f.list || f.namesSnapshot() || f.offsite.Branch != ""
	hasOtherCause := err != nil && exit.Explain(err).Exit != exit.Lost
	if len(d.Fork.All) < 2 || isAsked || hasOtherCause {
		return err
	}
	hint := func(other string) string {
		return fmt.Sprintf("to restore the other one, run the same command with --branch %.8s and another --target; to confirm this one, add --branch %.8s",
			other, d.Fork.All[0].Newest().CID().Hex())
	}
	later := d.LaterElsewhere()
	if i := slices.IndexFunc(later, f.asksFor); i >= 0 {
		passed := errors.New("another branch has later data than the one that was taken")
		if err != nil {
			passed = fmt.Errorf("%w; %s", passed, err.Error())
		}
		return exit.WithHint(passed, exit.Lost, hint(later[i].Branch.Hex()))
	}
	for _, b := range d.Fork.All {
		if b.Open && err == nil {
			return exit.WithHint(fmt.Errorf("the newest branch %s, but another has changes that it lacks", f.restored()), exit.Attention, hint(b.Newest().CID().Hex()))
		}
	}
	return err
}

// asksFor reports whether a snapshot holds the kind of data that is restored.
func (f offlineFlags) asksFor(s offline.Snapshot) bool {
	if f.bucket != "" || s.IsBucketCommit() {
		return f.bucket != "" && s.IsBucketCommit()
	}
	return f.objects == (s.Kind() == datakind.Objects)
}

// withOtherBranch completes the first of some steps, which fills a new vault from the copy, if that needs an answer.
func (d *deadDisks) withOtherBranch(steps []messages.NextStep) []messages.NextStep {
	if d.Vault == nil {
		return steps
	}
	if d.Fork.IsOpen() || d.Fork.Chosen > 0 {
		steps[0].Text = "If the other branch is not yours, change keep to reject below. " + steps[0].Text
		steps[0].Command += " --other-branch keep"
	}
	return steps
}
