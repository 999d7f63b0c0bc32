package offsite

import (
	"cmp"
	"context"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/offsite/firstupload"
	"holdfast/offsite/layout"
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

// noteFirstUpload comes before any other upload of a run.
func (m *mirror) noteFirstUpload(ctx context.Context, p *plan) error {
	if p.Signer == nil || !m.isFirstUpload(p) {
		return nil
	}
	entries := m.newestToCome(p)
	if len(entries) == 0 {
		return nil
	}
	if err := m.storeNote(ctx, p, entries); !IsFull(err) { // a name that is crowded with junk must not stop the upload
		return err
	}
	return nil
}

// withdrawNote is for a complete copy. The note would otherwise outlast an entry that is lost later, or that a vault
// which was set back never sends. A failure costs no more than a warning in a recovery, so it is no failure of the run.
//
// SPEC: Where another vault lies at the same place, a complete copy keeps a note without `entries`.
func (m *mirror) withdrawNote(ctx context.Context, p *plan) {
	if p.Signer == nil {
		return
	}
	isAlone := m.isOnlyVault(ctx)
	if isAlone && !m.record.Locked && firstupload.Remove(ctx, m.store, m.inv.vault) == nil {
		return
	}
	if !isAlone || p.Signer.HasOpenNote(ctx, m.store) {
		_ = m.storeNote(ctx, p, nil)
	}
}

// isOnlyVault reports whether the place has no other vault's ledger. In doubt it is false.
func (m *mirror) isOnlyVault(ctx context.Context) bool {
	for v, err := range m.store.List(ctx, layout.Ledgers) {
		if err != nil {
			return false
		}
		if vault, _, ok := layout.Parse(v.Name); ok && vault != m.inv.vault {
			return false
		}
	}
	return true
}

func (m *mirror) storeNote(ctx context.Context, p *plan, entries []ident.CID) error {
	return p.Signer.Store(ctx, m.store, entries, m.lockFor(time.Time{}))
}
