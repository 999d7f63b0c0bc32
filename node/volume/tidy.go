package volume

import (
	"context"
	"errors"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger/member"
)

// FreeVaultSlots frees the places of vaults into which nothing ever came.
func (v *Volume) FreeVaultSlots(ctx context.Context, listed func(vault ident.CID) bool) error {
	return v.useIfPresent(ctx, func(p *Stores) error {
		usage := p.Book.VaultUsage()
		_, err := p.Member.SweepVaults(func(id ident.CID) bool { return usage[id].Shards > 0 || listed(id) })
		return err
	})
}

// Tidy destroys vote keys that nothing can need, dates entries that arrived while the clock was in
// doubt, outdates copies of member.db, and forgets vaults of which nothing is here and stubs whose shards
// are gone. Its first call also measures the ledgers.
func (v *Volume) Tidy(ctx context.Context) error {
	return v.useIfPresent(ctx, func(p *Stores) error {
		hasLedger := func(vault ident.CID) bool {
			_, err := p.Member.Charter(vault)
			return err == nil
		}
		usage := p.Book.VaultUsage()
		needed := func(vault ident.CID) bool { return usage[vault].Shards > 0 || v.Listed(vault) }
		defer p.Member.MeasureOnce()
		return errors.Join(
			p.Member.Outdate(), p.Member.SweepKeys(), p.Member.TrimKeys(member.MaxPendingKeys, needed), p.Member.DateEntries(),
			p.Book.DropCharters(), p.Book.DropSources(hasLedger), p.forgetClosings(ctx),
		)
	})
}

// useIfPresent works on the volume, if it is there.
func (v *Volume) useIfPresent(ctx context.Context, f func(p *Stores) error) error {
	err := v.Use(ctx, f)
	if v.Paused() != nil {
		return nil
	}
	return err
}

// WriteBook writes the book's pending changes. A paused volume is no error.
func (v *Volume) WriteBook(ctx context.Context) error {
	return v.useIfPresent(ctx, func(p *Stores) error { return p.Book.Flush() })
}

// IsBookWritten reports whether the volume is there, and WriteBook has nothing to do.
func (v *Volume) IsBookWritten() bool {
	p := v.present()
	return p != nil && p.Book.IsFlushed()
}

// LogsAreSettled reports whether the volume is there, and has no log that a commit may still change.
func (v *Volume) LogsAreSettled() bool {
	p := v.present()
	return p != nil && len(p.Logs.Vaults()) == 0
}

// present returns the stores, or nil while they are closed. They may be closed at any time, so the caller reads only
// their memory.
func (v *Volume) present() *Stores {
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.parts
}

// Reconcile makes the book agree with the shelf. A paused volume is no error.
func (v *Volume) Reconcile(ctx context.Context) error {
	return v.useIfPresent(ctx, func(p *Stores) error { return p.Reconcile(ctx) })
}

// FreeSlotsEvery is how often places are given back: SweepVaults counts days.
const FreeSlotsEvery = 24 * time.Hour

// TidyEvery is how often a node looks for what nothing needs any more.
const TidyEvery = time.Hour
