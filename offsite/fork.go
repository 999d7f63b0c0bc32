package offsite

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/offsite/destination"
	"holdfast/offsite/layout"
	"holdfast/offsite/remote"
)

// This file holds the rules for a copy that has another branch of the vault's history.
//
// SPEC: Until the owner has answered, runs lock both branches and delete nothing.

// strayEntry is a stray that is an entry.
type strayEntry struct {
	*stray
	entry ledger.Entry
}

// entries returns those among the strays, the lowest first.
func (c comparison) entries() (all []strayEntry) {
	for _, s := range c.Strays {
		if e, err := ledger.ParseEntry(ident.Signed{Object: s.Entry}); err == nil {
			all = append(all, strayEntry{s, e})
		}
	}
	slices.SortFunc(all, func(a, b strayEntry) int { return cmp.Compare(a.entry.Height, b.entry.Height) })
	return all
}

// shards returns those that a stray introduces, and their parity.
func (s *stray) shards() (all []layout.Object) {
	for digest, rows := range s.Segments {
		for _, o := range (segment{ID: ident.NewCID(ident.DagCBOR, digest), Rows: rows}).shards() {
			all = append(all, o, o.AsSpare())
		}
	}
	return all
}

// files returns the strays and their spares.
func (c comparison) files() (all []layout.Object) {
	for name := range c.Strays {
		_, o, _ := layout.Parse(name) // a listing has parsed it
		all = append(all, o, o.AsSpare())
	}
	return all
}

// objects returns all that belongs to the strays.
func (c comparison) objects() map[layout.Object]bool {
	all := map[layout.Object]bool{}
	for _, o := range c.files() {
		all[o] = true
	}
	for _, s := range c.Strays {
		for _, o := range s.shards() {
			all[o] = true
		}
	}
	return all
}

// judgeStrays notes which entries await an answer. A change of the charter for another reason is none. Nor does an answer
// cover the later entries of its branch, which another disk may bring.
//
// SPEC: A certified entry in the copy that is not void, and that the members lack after a fresh sync, is an alarm.
func (m *mirror) judgeStrays(p *plan) {
	maps.DeleteFunc(m.inv.Compared.Strays, func(name string, _ *stray) bool {
		_, o, _ := layout.Parse(name) // a listing has parsed it
		return m.isWanted(o)
	})
	fork, open := destination.Fork{}, map[ident.CID]bool{}
	for _, s := range m.inv.Compared.entries() {
		e := s.entry
		wasOpen := s.Open || m.record.Fork.Covers(s.Time) // the record outlives a lost inventory
		goesOn := wasOpen || open[e.Prev] || p.Answered[e.Prev]
		counts := goesOn || !p.voids(e)
		s.Open = counts && !p.isAnswered(e)
		if !s.Open {
			continue
		}
		open[e.CID()] = true
		if fork.Entries == 0 || s.Time.Before(fork.First) {
			fork.First = s.Time
		}
		fork.Entries, fork.Last = fork.Entries+1, later(fork.Last, s.Time)
	}
	if m.inv.Compared.Done || fork.IsOpen() { // without its inventory, a comparison that has failed knows nothing
		m.record.Fork = fork
	}
	if !fork.IsOpen() {
		return
	}
	m.inv.changeAll(func(_ layout.Object, it *item) {
		if it.Released.After(fork.First) { // the other branch knows nothing of that release
			it.Released = time.Time{}
		}
	})
}

// isAnswered does not rely on the local note alone. A true answer has also renewed the charter, which takes the kit.
func (p *plan) isAnswered(e ledger.Entry) bool {
	return p.Answered[e.CID()] && e.Charter != p.Chain.Current().CID()
}

// voids reports whether a later charter of the vault has left out an entry that the vault lacks. It says nothing of a rival charter.
func (p *plan) voids(e ledger.Entry) bool {
	_, isOwn := p.Chain.At(e.Charter)
	return isOwn && e.Charter != p.Chain.Current().CID() && !p.Charters.IsSuccession(e.CID())
}

// mayDelete reports whether it is known that no other branch awaits an answer.
func (m *mirror) mayDelete() bool { return m.inv.Compared.Done && !m.record.Fork.IsOpen() }

// adoptStrays locks the ledger files of other branches. Their shards are adopted with those of the trash.
func (m *mirror) adoptStrays(ctx context.Context) error {
	files := slices.DeleteFunc(m.inv.Compared.files(), func(o layout.Object) bool { return m.inv.get(o) == nil || !m.lacks(o) })
	return forAll(ctx, files, func(ctx context.Context, o layout.Object) error {
		_, err := m.adopt(ctx, o, func(v remote.Version) (bool, error) { return m.isIntact(ctx, probe{Object: o}, v) })
		return err
	})
}

// answeredShards returns those that only answered entries need. A backup that was under way when the image was made
// can have brought a segment into both branches.
func (m *mirror) answeredShards(p *plan) (all []layout.Object) {
	if len(p.Answered) == 0 || !m.mayDelete() {
		return nil
	}
	shared := map[ident.CID]bool{}
	for _, r := range p.Releases {
		for _, id := range r.Segments {
			shared[id] = true
		}
	}
	for _, s := range m.inv.Compared.entries() {
		if p.isAnswered(s.entry) {
			all = append(all, s.shards()...)
		}
	}
	return slices.DeleteFunc(all, func(o layout.Object) bool { return m.inv.get(o) == nil || m.isWanted(o) || shared[o.ID] })
}

// releaseAnswered begins their 60 days. It does not wait for uploads, since an intruder's branch may have filled the copy.
//
// SPEC: The shards of an answered branch count as released from the next run.
func (m *mirror) releaseAnswered(p *plan) {
	for _, o := range m.answeredShards(p) {
		if it := m.inv.get(o); it.Released.IsZero() {
			it.Released = m.now()
			m.inv.put(o, it)
		}
	}
}

// Unanswered returns the entries that a destination's alarm is about. It uses no network.
func Unanswered(c Config, id string) (all []ident.CID) {
	for _, s := range loadInventory(c.Book().InventoryFile(id), c.Profile.Vault).Compared.entries() {
		if s.Open {
			all = append(all, s.entry.CID())
		}
	}
	return all
}

// Locate returns a destination with the place where its disk is now.
func Locate(c Config, r destination.Record) (destination.Record, error) {
	if !r.Address.IsFolder() {
		return r, nil
	}
	conn, err := connect(c, &r, 0)
	if err != nil {
		return r, err
	}
	return r, conn.Close()
}
