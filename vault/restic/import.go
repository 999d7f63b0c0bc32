package restic

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"

	"holdfast/seal"
	"holdfast/vault"
	"holdfast/vault/catalog"
	"holdfast/vault/snapshot"
)

// State says what became of one of restic's snapshots.
type State string

// The states of an Outcome.
const (
	Imported State = "imported"
	Present  State = "present" // an earlier run has imported it
	Pending  State = "pending" // in a dry run
	Failed   State = "failed"
)

// Outcome is the result for one snapshot. Snapshot.Err says why it has Failed.
type Outcome struct {
	Snapshot Snapshot
	State    State
	ID       string       // in the vault, if Imported or Present
	Result   vault.Result // if Imported, as is Dropped
	Dropped  Dropped
}

// Import moves snapshots into a vault, each in a commit of its own.
type Import struct {
	From   *Repository
	To     *vault.Session // after Begin; a dry run needs only Sync
	Backup vault.Backup   // Program, Count and checkpoints for each commit
	DryRun bool
	Read   atomic.Int64 // plaintext bytes taken from the repository so far
}

// Run imports those of the snapshots that this device has not yet imported, in order, and tells of
// each. A fault of the repository costs only the snapshots that it touches; one of the vault ends the run.
func (m *Import) Run(ctx context.Context, all []Snapshot, tell func(Outcome)) error {
	present, err := m.present(ctx)
	if err != nil {
		return fmt.Errorf("look for earlier imports: %w", err)
	}
	c := newConverter(m.From, &m.Read)
	for _, s := range all {
		o := Outcome{Snapshot: s, ID: present[s.origin()]}
		switch {
		case o.ID != "":
			o.State = Present
		case s.Err != nil:
			o.State = Failed
		case m.DryRun:
			o.State = Pending
		default:
			if o, err = m.commit(ctx, c, s); err != nil {
				return fmt.Errorf("import snapshot %s: %w", s.ID.Short(), err)
			}
		}
		tell(o)
	}
	return nil
}

// present maps origins to snapshots of the vault. Only this device's lane counts: a stolen device
// could claim any origin, and so keep the real snapshot out.
func (m *Import) present(ctx context.Context) (map[string]string, error) {
	if err := m.To.CheckRead(); err != nil {
		return nil, err
	}
	all, err := m.To.Catalog.Snapshots(ctx, catalog.Filter{Devices: []string{m.To.Device().String()}})
	found := map[string]string{}
	for _, s := range all {
		if s.Open && s.Link.Entry.Lane == m.To.Device() && s.Maker() == m.To.Device() {
			found[s.Original()] = s.ID()
		}
	}
	return found, err
}

func (m *Import) commit(ctx context.Context, c *converter, s Snapshot) (o Outcome, err error) {
	if m.From.index == nil {
		err = m.From.loadIndex(ctx, func(err error) { m.To.Warn("restic's %v", err) })
	} else {
		_, err = m.To.Begin(ctx) // a run may take days, and a failed snapshot may have left a draft
	}
	if err != nil {
		return o, err
	}
	b := m.Backup
	b.Carry = &vault.Carry{
		Info: s.describe(), List: snapshot.SourceID(m.To.Profile.Keys, s.Hostname, s.Paths),
		Write: func(ctx context.Context, to snapshot.Store) (seal.ChunkID, snapshot.Stats, error) {
			root, err := c.convert(ctx, s, to)
			if err != nil {
				return seal.ChunkID{}, snapshot.Stats{}, err
			}
			o.Dropped = root.dropped
			return root.tree, root.stats, nil
		},
	}
	o.Result, err = m.To.Backup(ctx, b)
	if ctx.Err() == nil && (errors.As(err, new(unreadable)) || errors.Is(err, snapshot.ErrSnapshot)) {
		s.Err = err
		return Outcome{Snapshot: s, State: Failed}, nil
	}
	if err == nil {
		o.Snapshot, o.State, o.ID = s, Imported, o.Result.ID()
	}
	return o, err
}
