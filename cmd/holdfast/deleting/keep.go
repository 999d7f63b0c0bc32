package deleting

import (
	"fmt"

	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/remedy"
	"holdfast/ledger"
	"holdfast/snapshot/retention"
	"holdfast/vault"
	"holdfast/vault/jobs"
)

// HintAppoint says how a vault gets guardians, with whom a job can delete.
func HintAppoint() remedy.Remedy {
	return remedy.Stepf("appoint guardians: %v", remedy.Command{"vault", "change", "--guardian", "A.pub", "--guardian", "B.pub", "--threshold", "2", "--phrase-file", "FILE"})
}

// KeepRules is what a job's forget would do, in its vault as this machine has last seen it.
type KeepRules struct {
	Policy  retention.Policy
	Hold    bool
	Charter ledger.Charter
}

// Check fails if the rules cannot do in this vault what they say.
func (r KeepRules) Check(j jobs.Job) error {
	stale := remedy.Stepf("; if the vault was changed on another machine, run %v first", remedy.Command{"status"})
	switch expires := r.Charter.Expiry != (ledger.Expiry{}); {
	case !expires && len(r.Charter.Guardians) == 0:
		return exit.WithRemedy(fmt.Errorf("job %s: its keep rules can never delete, because the vault has neither guardians nor automatic expiry", j.Name),
			exit.Config, remedy.Stepf("remove keep from %s, or %v%v", j.File, HintAppoint(), stale))
	case expires && r.Hold && !r.Charter.Upgraded():
		return exit.WithRemedy(fmt.Errorf("job %s: keep.hold: %w", j.Name, vault.ErrNoHolds), exit.Config, remedy.Stepf("%v%v", HintUpgrade(), stale))
	}
	return nil
}

func HintUpgrade() remedy.Command {
	return remedy.Command{"vault", "change", "--upgrade", "--phrase-file", "FILE"}
}
