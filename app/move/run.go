package move

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"holdfast/internal/errkind"
	"holdfast/internal/remedy"
	"holdfast/offsite/destination"
	"holdfast/vault/jobs"
	"holdfast/vault/oldvault"
)

// ErrNotMoved refuses to carry late data for a vault that has not been moved.
var ErrNotMoved = errors.New("the vault has not been moved")

// Request says how far a run of a move goes. The zero value carries everything, and switches.
type Request struct {
	DryRun   bool // Review ends the first pass, and nothing is switched
	NoSwitch bool
	Late     bool // after the switch: carry what has reached the old vault since
	OfSetup  bool // setup goes on afterwards
}

// Outcome says how a run has ended. The move's Result has what was carried.
type Outcome struct {
	Undone       []string // what the switch has left for a person to do
	WasDone      bool     // before this run, which therefore has not looked at the old vault
	AwaitsSwitch bool     // a dry run has found a switch that was cut off
}

// Run takes the move as far as a request allows. It can be repeated after any interruption.
func (m *Move) Run(ctx context.Context, req Request) (Outcome, error) {
	stopsShort := req.DryRun || req.NoSwitch
	switch {
	case req.Late:
		return Outcome{}, m.runLate(ctx)
	case m.Stage == Moved && req.OfSetup && m.Copy != nil: // an earlier run has come that far
		return Outcome{WasDone: true}, m.checkSameTime()
	case m.Stage == Moved:
		return Outcome{WasDone: true}, nil
	case m.Stage == Copying && stopsShort:
		return Outcome{}, m.Pass(ctx)
	case req.DryRun:
		return Outcome{AwaitsSwitch: true}, nil
	}
	undone, err := m.Finish(ctx)
	return Outcome{Undone: undone}, err
}

// runLate lists strict holds as the move did, which a plain copy would not.
func (m *Move) runLate(ctx context.Context) (err error) {
	if m.Stage != Moved && oldvault.Is(m.Home, m.Name) {
		return remedy.Fail(fmt.Errorf("--late continues only the last move, and that was not out of %s", m.Name), errkind.Invalid,
			remedy.Stepf("to copy its snapshots instead: %v", remedy.Command{"copy", "--vault", m.Name, "--to", "NEW"}))
	}
	if m.Stage != Moved {
		return ErrNotMoved
	}
	m.Result, err = m.CarryLate(ctx)
	return err
}

// checkSameTime refuses to take a finished move for one that has read the copy as of another time.
func (m *Move) checkSameTime() error {
	if m.AsOf.Equal(m.CopyAsOf) {
		return nil
	}
	return remedy.Fail(fmt.Errorf("nothing was carried now, because vault %s was already filled from the copy as of another time", m.Name), errkind.Invalid,
		remedy.Stepf("to go on with that vault: %v", remedy.Command{"setup", "PATH"}),
		remedy.Stepf("to fill a further one: %v with the same --from-offsite, --as-of and kit", remedy.Command{"vault", "move", "--again"}))
}

// HasNewerVault reports whether a move that has not begun would bring old data back from its Copy.
//
// SPEC: The command refuses a kit if the copy also holds a newer vault whose first upload has finished.
func (m *Move) HasNewerVault() bool {
	next := m.Copy.Successor
	isChosen := m.Created() || m.HasOld()
	return !isChosen && !next.Began.IsZero() && !next.IsUnfinished
}

// JobsOfOld returns the old vault's jobs in holdfast.toml, and those of other files that have run.
func (m *Move) JobsOfOld() (all []jobs.Job) {
	files := []string{m.Jobs}
	for _, ran := range jobs.OpenBook(m.Home.Dir).Look(m.now()) {
		if ran.Vault == m.Old.String() && ran.File != "" && !slices.Contains(files, ran.File) {
			files = append(files, ran.File)
		}
	}
	for _, file := range files {
		d, _ := jobs.OpenDraft(file) // the job's alarm reports a file that cannot be read
		for _, j := range d.Jobs {
			name, _ := m.Home.Find(j.Value("vault"))
			if p, err := m.Home.Load(name); err == nil && p.Vault == m.Old {
				all = append(all, j)
			}
		}
	}
	return all
}

// OldLocks returns the off-site copies that still hold the old vault under locks. From the switch on, no run renews those.
func (m *Move) OldLocks() []destination.Record {
	p, err := m.Home.Load(m.Name)
	if err != nil {
		return nil
	}
	records, _ := destination.Open(m.Home, p).List() // status reports one that cannot be read
	return slices.DeleteFunc(records, func(r destination.Record) bool {
		return r.Former.Vault != m.Old || !r.Former.LockedUntil.After(m.now())
	})
}

func (m *Move) now() time.Time { return m.Options.WithDefaults().Now() }
