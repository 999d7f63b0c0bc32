package restic

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"

	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/vault"
	"holdfast/vault/backuprun"
	"holdfast/vault/carry"
	"holdfast/vault/catalog"
	"holdfast/vault/check"
	"holdfast/vault/replica/history"
)

// State says what became of one of restic's snapshots.
type State string

// The states of an Outcome.
const (
	Imported State = "imported"
	Present  State = "present" // an earlier run has imported it, or a fuller version
	Pending  State = "pending" // in a dry run
	Failed   State = "failed"
)

// Outcome is the result for one snapshot. Snapshot.Err says why it has Failed.
type Outcome struct {
	Snapshot Snapshot
	State    State
	ID       string           // in the vault, if Imported or Present
	Result   backuprun.Result // if Imported, as is Dropped
	Dropped  Dropped
	Thin     bool // it is Imported or Present, with less than a safe margin
}

// Import moves snapshots into a vault, each in a commit of its own.
type Import struct {
	From   *Repository
	To     *vault.Session   // after Begin; a dry run needs only Sync
	Backup backuprun.Backup // Program, Count and checkpoints for each commit
	DryRun bool
	Named  bool         // the snapshots were chosen by ID: a fuller version stands for none, and any time is accepted
	Read   atomic.Int64 // plaintext bytes taken from the repository so far
	Thin   bool         // after Run: a snapshot lacked a safe margin at its end

	short     check.Shortfall             // at the start of the run
	present   map[string]catalog.Snapshot // by origin: the fullest import that counts
	rewritten map[string]catalog.Snapshot // by origin: a version without some files, whether it counts or not
	compared  map[folderPair]coverage
}

// Run imports those of the snapshots that this device has not yet imported, or whose data is gone, in order,
// and tells of each. A fault of the repository costs only the snapshots that it touches; one of the vault ends the run.
// It ends with vault.Session.Recheck if it has imported any, and with carry.CheckStaying.
func (m *Import) Run(ctx context.Context, all []Snapshot, tell func(Outcome)) error {
	err := m.findEarlier(ctx)
	if err == nil {
		m.short, err = check.FindShortfall(ctx, m.To)
	}
	if err != nil {
		return fmt.Errorf("look for earlier imports: %w", err)
	}
	c := newConverter(m.From, &m.Read)
	m.compared = map[folderPair]coverage{}
	var counted []history.Link
	added := false
	for _, s := range all {
		o := Outcome{Snapshot: s}
		made, ok := m.present[s.origin()]
		if !ok {
			if made, ok, err = m.fuller(ctx, s); err != nil {
				return fmt.Errorf("compare snapshot %s with earlier imports: %w", s.ID.Short(), err)
			}
			if ok {
				m.To.Replica.Warn("restic's snapshot %s is left out, with any new tags: restic has repaired or rewritten it, and its earlier import %.8s has more data; name its ID to import it too", s.ID.Short(), made.ID())
			}
		}
		if ok {
			if o, err = m.judgeEarlier(ctx, s, made); err != nil {
				return fmt.Errorf("check the import of snapshot %s: %w", s.ID.Short(), err)
			}
		}
		if o.ID == "" && o.Snapshot.Err == nil {
			o.Snapshot.Err = errors.Join(m.checkTime(s), m.checkRewritten(s))
		}
		switch {
		case o.ID != "":
			o.State, counted = Present, append(counted, made.Link)
		case o.Snapshot.Err != nil:
			o.State = Failed
		case m.DryRun:
			o.State = Pending
		default:
			if o, err = m.commit(ctx, c, s); err != nil {
				return fmt.Errorf("import snapshot %s: %w", s.ID.Short(), err)
			}
		}
		if o.State == Imported {
			added, counted = true, append(counted, o.Result.Final.Link)
		}
		tell(o)
	}
	if added {
		m.Thin, err = check.Recheck(ctx, m.To, counted)
	}
	if err != nil || m.DryRun {
		return err
	}
	return carry.CheckStaying(ctx, m.To, counted)
}

func (m *Import) loadIndex(ctx context.Context) error {
	if m.From.index != nil {
		return nil
	}
	return m.From.loadIndex(ctx, func(err error) { m.To.Replica.Warn("restic's %v", err) })
}

func (m *Import) commit(ctx context.Context, c *converter, s Snapshot) (o Outcome, err error) {
	if m.From.index == nil {
		err = m.loadIndex(ctx)
	} else {
		_, err = m.To.Begin(ctx) // a run may take days, and a failed snapshot may have left a draft
	}
	if err != nil {
		return o, err
	}
	b := m.Backup
	b.Carry = &backuprun.Carry{
		Info: s.describe(), List: snapshot.SourceID(m.To.Replica.Profile.Keys, s.Hostname, s.Paths), Barred: m.short.Lost,
		Write: func(ctx context.Context, to snapshot.Store) (seal.ChunkID, snapshot.Stats, error) {
			root, err := c.convert(ctx, s, to)
			if err != nil {
				return seal.ChunkID{}, snapshot.Stats{}, err
			}
			o.Dropped = root.dropped
			return root.tree, root.stats, nil
		},
	}
	o.Result, err = backuprun.Run(ctx, m.To, b)
	if ctx.Err() == nil && (errors.As(err, new(unreadable)) || errors.Is(err, snapshot.ErrSnapshot)) {
		s.Err = err
		return Outcome{Snapshot: s, State: Failed}, nil
	}
	if err == nil {
		o.Snapshot, o.State, o.ID = s, Imported, o.Result.ID()
		o.Thin = o.Result.Outcome() == backuprun.OutcomeThin
	}
	return o, err
}
