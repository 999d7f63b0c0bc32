package diagnosis

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"holdfast/health/situation"
	"holdfast/internal/errkind"
	"holdfast/internal/ident"
	"holdfast/internal/remedy"
	"holdfast/vault"
	"holdfast/vault/charters"
	"holdfast/vault/failure"
	"holdfast/vault/jobs"
	"holdfast/vault/local"
	"holdfast/vault/status"
)

// Request has the facts about a run.
type Request struct {
	Command Command
	Home    local.Home     // zero if the machine has none
	Vault   string         // as the command names it; may be empty
	Session *vault.Session // that was opened last, and may be closed; nil if none was
	Told    situation.Told // what the command has read about copies
	Now     func() time.Time

	// Classify returns the kind and the steps that follow from an error alone.
	Classify func(error) (errkind.Kind, remedy.Plan)
	// UnmountedBy returns the job that keeps a disk of a vault's store unmounted now. It may be nil.
	UnmountedBy func(vault string) (jobs.State, bool)
}

// Command is the work that has failed. All but its name may be empty.
type Command struct {
	Name string // such as "offsite add"
	Kit  string // the file with the recovery words
	Copy string // the address of the off-site copy that it has read

	Snapshot, Bucket string // what it was to restore
	Target           string // and where
}

// isUnder reports whether the command is one of some, or below it.
func (c Command) isUnder(names ...string) bool {
	return slices.ContainsFunc(names, func(name string) bool { return strings.HasPrefix(c.Name+" ", name+" ") })
}

// Diagnose returns a failure with the cause and the steps that depend on the state of the vault. Nil stays nil.
func (r Request) Diagnose(ctx context.Context, err error) error {
	if lapse, hasLapsed := errors.AsType[*failure.LapseError](err); hasLapsed && !hasChosenSteps(err) {
		return remedy.Fail(err, errkind.NoRight, lapse.Next...)
	}
	if err == nil || ctx.Err() != nil {
		return err
	}
	err = r.inOwnWords(ctx, r.byHoldings(ctx, err))
	if r.Session != nil {
		err = r.advise(r.Session, err)
	}
	return r.withCopies(ctx, err)
}

func (r Request) kindOf(err error) errkind.Kind {
	kind, _ := r.Classify(err)
	return kind
}

func (r Request) planOf(err error) remedy.Plan {
	_, plan := r.Classify(err)
	return plan
}

func hasChosenSteps(err error) bool { return errors.As(err, new(remedy.Error)) }

func (r Request) advise(s *vault.Session, err error) error {
	if r.planOf(err).Has(situation.KindOf(status.StepReplace)) {
		return r.withinRules(s, err)
	}
	if hasChosenSteps(err) {
		return err
	}
	if lapse := failure.Lapse(s, err); lapse != nil {
		return remedy.Fail(err, r.kindOf(err), lapse.Next...)
	}
	if advisesReplacement(err) {
		return r.withinRules(s, r.withWaysOn(s, err))
	}
	return r.withWaysOn(s, err)
}

// withinRules adds what must come first to a failure whose advice is a replacement that the vault would refuse.
// The tables of hints know no vault.
func (r Request) withinRules(s *vault.Session, err error) error {
	var failing []ident.PublicKey
	for _, answer := range s.Replica.Heard() {
		if answer.Err != nil {
			failing = append(failing, answer.Member.Node)
		}
	}
	if !charters.RefusesReplacement(s.Replica.Chain(), failing, s.Replica.Options.Now()) {
		return err
	}
	return remedy.Fail(err, r.kindOf(err), append(r.planOf(err), remedy.Stepf("but such a replacement %v", charters.NeedsGuardians()))...)
}

// advisesReplacement reports whether the remedy for a cause is to replace an operator.
func advisesReplacement(err error) bool {
	return isAny(err, charters.ErrNoneRenewed, charters.ErrNotRenewed, charters.ErrTaken) && !isAny(err, charters.ErrOldServer)
}

// reopen opens a vault again, since the command has closed it.
func reopen(ctx context.Context, closed *vault.Session) (*vault.Session, error) {
	return vault.Open(ctx, closed.Replica.Home, closed.Replica.Profile.Name, local.Options{Now: closed.Replica.Options.Now})
}
