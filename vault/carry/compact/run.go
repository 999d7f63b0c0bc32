package compact

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"holdfast/internal/ident"
	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/vault"
	"holdfast/vault/backuprun"
	"holdfast/vault/carry"
	"holdfast/vault/catalog"
)

// Run makes and verifies the replacements with the settings of b, and returns the IDs of the snapshots that
// may go. Begin must have been called. After an error it can be called again, also with another session.
func (p *Plan) Run(ctx context.Context, s *vault.Session, b backuprun.Backup) (old []string, err error) {
	defer s.Content.ShareSegments()()
	barred := map[ident.CID]bool{}
	for _, seg := range p.own.segments {
		if p.chosen.Contains(seg.Number) {
			barred[seg.CID] = true
		}
	}
	if err := backuprun.Retire(s, barred); err != nil {
		return nil, err
	}
	if err := p.renew(ctx, s); err != nil {
		return nil, err
	}
	memory := snapshot.NewCopyMemory(snapshot.UsualRoom())
	// Newest first: the chunks that will be needed longest end up together.
	for _, st := range slices.Backward(p.With(Repack)) {
		if err := p.note(ctx, st, p.replace(ctx, s, b, st.Snapshot, repacking{barred, memory})); err != nil {
			return nil, err
		}
	}
	if err := p.verify(ctx, s, barred); err != nil {
		return nil, err
	}
	return p.handOver(ctx, s)
}

// handOver gives the verified replacements their originals' holds, and returns the IDs of the snapshots that may go.
func (p *Plan) handOver(ctx context.Context, s *vault.Session) (old []string, err error) {
	s.Replica.Flush()
	if _, err := s.Replica.Sync(ctx); err != nil { // for the holds that came during the run
		return nil, err
	}
	if err := p.renew(ctx, s); err != nil { // a replacement may have been deleted meanwhile
		return nil, err
	}
	var replacements []carry.Replacement
	for _, st := range p.With(carry.Replaced, carry.Drop) {
		if st.Action == carry.Replaced {
			if !p.verified[st.pair()] {
				continue
			}
			replacements = append(replacements, carry.Replacement{Old: st.Snapshot.Link.CID, New: st.New.Link.CID})
		}
		old = append(old, st.Snapshot.ID())
	}
	if err := carry.PassHolds(ctx, s, replacements); err != nil {
		return nil, err
	}
	return old, nil
}

// renew takes in the snapshots, requests and vetoes that came since the plan was made.
func (p *Plan) renew(ctx context.Context, s *vault.Session) error {
	s.Replica.Flush()
	s.Replica.SyncReleases(ctx)
	s.Replica.FindForeign()
	steps, err := listSteps(ctx, s, p.failed)
	if err != nil {
		return err
	}
	p.holdUnreusable(s, steps)
	p.all, p.Steps = steps, p.own.concerned(steps, p.chosen, p.blocked)
	return nil
}

// note returns the errors that end the run. Others only make one snapshot stay.
func (p *Plan) note(ctx context.Context, st *Step, err error) error {
	if err == nil {
		return nil
	}
	if ctx.Err() == nil && (carry.Unreadable(err) || errors.Is(err, carry.ErrIncomplete)) {
		p.failed[st.Snapshot.Link.CID] = err
		return nil
	}
	return fmt.Errorf("repack snapshot %.8s: %w", st.Snapshot.ID(), err)
}

// repacking is what the replacements of one run share.
type repacking struct {
	barred map[ident.CID]bool
	memory *snapshot.CopyMemory
}

// replace skips a snapshot whose deletion was requested meanwhile: a replacement would undo that.
func (p *Plan) replace(ctx context.Context, s *vault.Session, b backuprun.Backup, snap catalog.Snapshot, run repacking) error {
	asked, _, err := carry.Deletions(ctx, s)
	s.Replica.SyncReleases(ctx)
	if err != nil || asked[snap.Link.CID].Defined() || s.Replica.Releases.IsForgotten(snap.Link.CID) {
		return err
	}
	v, err := s.Catalog.Read(ctx, snap, b.Count)
	if err != nil {
		return err
	}
	defer v.Close()
	b.Carry, b.KeepBytes = backuprun.CarryOf(v, snapshot.Compacted, snapshot.Copier{Memory: run.memory}), leastGain
	b.Carry.KeepSource, b.Carry.Deferred = true, p.deferred
	write := b.Carry.Write
	b.Carry.Barred, b.Carry.Write = run.barred, func(ctx context.Context, to snapshot.Store) (seal.ChunkID, snapshot.Stats, error) {
		root, stats, err := write(ctx, to)
		if err == nil && root != snap.Info.Root {
			err = fmt.Errorf("%w: its tree would change", carry.ErrIncomplete)
		}
		return root, stats, err
	}
	_, err = backuprun.Run(ctx, s, b)
	return err
}

// verify judges all replacements, also those of earlier runs.
func (p *Plan) verify(ctx context.Context, s *vault.Session, barred map[ident.CID]bool) error {
	if err := p.renew(ctx, s); err != nil {
		return err
	}
	v := carry.NewVerifier(s, barred, p.needed)
	for _, st := range p.With(carry.Replaced) {
		if p.verified[st.pair()] {
			continue
		}
		err := v.Verify(ctx, st.Snapshot, *st.New)
		p.verified[st.pair()] = err == nil
		if err := p.note(ctx, st, err); err != nil {
			return err
		}
	}
	return v.CheckMargin(ctx)
}

func (st *Step) pair() [2]ident.CID { return [2]ident.CID{st.Snapshot.Link.CID, st.New.Link.CID} }
