package offsite

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/vault/offsite/firstupload"
)

// This file holds when a run writes the note of a first upload, and when it withdraws it.
//
// SPEC: A first upload begins with a signed note of the newest snapshots to come.

// isFirstUpload also holds for a copy that has lost all its snapshots, or that was complete while the vault had none.
func (m *mirror) isFirstUpload(p *plan) bool {
	if !m.inv.Whole {
		return true
	}
	for entry, d := range p.Demands {
		if !d.IsCheckpoint && !m.lacks(entryOf(entry)) {
			return false
		}
	}
	return true
}

// newestToCome returns the last finished snapshot of each lane, unless the copy has it. The newest come first.
func (m *mirror) newestToCome(p *plan) (all []ident.CID) {
	for _, entries := range p.Lanes {
		for _, o := range slices.Backward(entries) {
			if d, isLive := p.Demands[o.ID]; !isLive || d.IsCheckpoint {
				continue
			}
			if m.inv.get(o).condition() == absent {
				all = append(all, o.ID)
			}
			break
		}
	}
	slices.SortStableFunc(all, func(a, b ident.CID) int { return cmp.Compare(p.Demands[b].Clock, p.Demands[a].Clock) })
	return all[:min(len(all), firstupload.MaxEntries)]
}

// noteFirstUpload leaves the note of an earlier run in place, so an upload of many runs adds one version.
func (m *mirror) noteFirstUpload(ctx context.Context, p *plan) error {
	if p.Signer == nil || !m.isFirstUpload(p) {
		return nil
	}
	entries := m.newestToCome(p)
	if len(entries) == 0 || p.Signer.HasOpenNote(ctx, m.store) {
		return nil
	}
	if err := m.storeNote(ctx, p, entries); !IsFull(err) { // a name that is crowded with junk must not stop the upload
		return err
	}
	return nil
}

// withdrawNote ends a first upload. The note would otherwise outlast an entry that is lost later, or that a vault
// which was set back never sends. A failure does no other harm, so it is no failure of the run.
func (m *mirror) withdrawNote(ctx context.Context, p *plan) {
	if p.Signer == nil {
		return
	}
	if !m.record.Locked && firstupload.Remove(ctx, m.store, m.inv.vault) == nil {
		return
	}
	if p.Signer.HasOpenNote(ctx, m.store) {
		_ = m.storeNote(ctx, p, nil)
	}
}

func (m *mirror) storeNote(ctx context.Context, p *plan, entries []ident.CID) error {
	file, err := p.Signer.Sign(entries)
	if err == nil {
		_, err = m.store.Put(ctx, firstupload.Name(m.inv.vault), file, m.lockFor(time.Time{}))
	}
	if err != nil {
		return fmt.Errorf("store the note of the first upload: %w", err)
	}
	return nil
}
