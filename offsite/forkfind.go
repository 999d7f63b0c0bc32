package offsite

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/offsite/branch"
	"holdfast/offsite/layout"
	"holdfast/offsite/remote"
	"holdfast/offsite/verify"
)

// This file compares the copy's ledger with the vault's. Nothing that it reads reaches a member: one that sees a vote
// which it has forgotten stops signing.

const (
	// maxUnknown limits the names that one comparison looks at. Anyone with the key can add more.
	maxUnknown = 100_000
	// junkBudget limits the bytes that it reads in vain, where each file counts as at least junkCost.
	junkBudget, junkCost = 32 << 20, 16 << 10
)

// comparison is what runs remember of other branches.
type comparison struct {
	Done        bool              // the last one that was due has ended
	Strays      map[string]*stray // by name
	Successions [][]byte          // that only other branches have
}

// stray is a file of the copy's ledger that verifies, and that the vault lacks. Only an entry has the fields.
type stray struct {
	Entry    []byte // without its signature
	Time     time.Time
	Segments map[[ident.HashSize]byte]int // that it introduces, with their numbers of data rows
	Open     bool                         // it awaits the owner's answer
}

// compare looks for strays if that is due, and judges all that are known. Its failure stops only deletions.
func (m *mirror) compare(ctx context.Context, p *plan, isAsked bool) (err error) {
	known := &m.inv.Compared
	if p.Charters == nil {
		known.Done = true
		return nil
	}
	for _, file := range known.Successions {
		p.Charters.Offer(file)
	}
	p.Charters.Settle()
	hasNews := slices.ContainsFunc(slices.Concat(p.chains()...), m.lacks)
	verifies := m.now().Sub(m.record.Verified).Abs() >= verifyEvery
	if isAsked || hasNews || verifies || !known.Done {
		err = m.findStrays(ctx, p)
		known.Done = err == nil
	}
	m.judgeStrays(p)
	if err != nil {
		return fmt.Errorf("compare the copy's ledger with the vault's: %w", err)
	}
	return nil
}

// findStrays notes what it has read even if other files fail, so that one of them cannot hide a branch.
func (m *mirror) findStrays(ctx context.Context, p *plan) error {
	unknown, err := m.listUnknown(ctx)
	if err != nil {
		return err
	}
	found := map[layout.Object]*stray{}
	unread := m.readUnknown(ctx, p.Charters, unknown, found)
	for m.settleCharters(p.Charters) {
		unread = m.readUnknown(ctx, p.Charters, unknown, found)
	}
	maps.DeleteFunc(found, func(o layout.Object, _ *stray) bool { return m.isWanted(o) })
	if len(found) == 0 {
		return unread
	}
	fresh, err := m.source.Plan(ctx) // another machine may have copied what was committed a moment ago
	if err != nil {
		return fmt.Errorf("%w: %w", ErrVault, err)
	}
	for _, o := range slices.Concat(fresh.chains()...) {
		delete(found, o)
	}
	for o, s := range found {
		m.noteStray(o, s)
	}
	return unread
}

func (m *mirror) isWanted(o layout.Object) bool { return m.wanted.has(o) }

// listUnknown returns the ledger files that neither the vault nor an earlier comparison knows. Two branches give their
// successions the same names, so those count until a run has kept them.
func (m *mirror) listUnknown(ctx context.Context) (map[layout.Object]listed, error) {
	unknown := map[layout.Object]listed{}
	for v, err := range m.store.List(ctx, layout.LedgerOf(m.inv.vault)) {
		if err != nil {
			return nil, err
		}
		_, o, ok := layout.Parse(v.Name)
		if !ok || v.Marker || m.inv.Compared.Strays[v.Name] != nil || len(unknown) >= maxUnknown {
			continue
		}
		mayBeRival := o.Kind == layout.Succession && m.lacks(o)
		if mayBeRival || !m.isWanted(o) {
			unknown[o] = unknown[o].with(v, nil)
		}
	}
	return unknown, nil
}

// readUnknown moves what verifies from unknown to found. Its order is random, so junk hides nothing for good.
func (m *mirror) readUnknown(ctx context.Context, charters *branch.Charters, unknown map[layout.Object]listed, found map[layout.Object]*stray) error {
	var wasted int64
	unread := map[layout.Object]error{}
	err := forAll(ctx, slices.Collect(maps.Keys(unknown)), func(ctx context.Context, o layout.Object) error {
		for _, v := range m.withSpare(o, unknown[o].others) {
			m.mu.Lock()
			isOver := wasted >= junkBudget || found[o] != nil
			m.mu.Unlock()
			if isOver {
				return nil
			}
			content, err := readLedgerFile(ctx, m.store, o.Kind, v)
			if isGeneral(err) {
				return err
			}
			s := parseStray(charters, o, content)
			m.mu.Lock()
			if s != nil {
				found[o], unread[o] = s, nil
			} else {
				unread[o] = cmp.Or(unread[o], err)
				wasted += max(int64(len(content)), junkCost)
			}
			m.mu.Unlock()
		}
		return nil
	})
	maps.DeleteFunc(unknown, func(o layout.Object, _ listed) bool { return found[o] != nil })
	for _, failure := range unread {
		err = cmp.Or(err, failure)
	}
	return err
}

// withSpare names the versions of a file, and adds its spare, which is not listed and may be absent.
func (m *mirror) withSpare(o layout.Object, versions []remote.Version) (all []remote.Version) {
	for _, v := range versions {
		v.Name = m.name(o)
		all = append(all, v)
	}
	return append(all, remote.Version{Name: m.name(o.AsSpare()), Size: all[0].Size})
}

// parseStray returns nil for a file that does not verify under the charters that are known so far.
func parseStray(charters *branch.Charters, o layout.Object, content []byte) *stray {
	charters.Offer(content)
	if o.Kind != layout.Entry {
		if !verify.InAnyBranch(charters, o, content) {
			return nil
		}
		return &stray{}
	}
	e, encoded, ok := charters.Certified(o.ID, content)
	if !ok {
		return nil
	}
	link, _ := ledger.ParseLink(content) // it has just been verified
	s := &stray{Entry: slices.Clone(link.Entry.Object), Time: e.Time, Segments: map[[ident.HashSize]byte]int{}}
	if body, err := ledger.ParseSnapshotBody(encoded); err == nil {
		segments, _ := body.ParseSegments() // a recovery reports a body that names none
		for _, one := range segments {
			s.Segments[one.CID.Hash()] = int(one.Descriptor.K)
		}
	}
	return s
}

// settleCharters reports whether the files that were read have shown further charters.
func (m *mirror) settleCharters(charters *branch.Charters) bool {
	added := charters.Settle()
	for _, l := range added {
		if file, err := l.Encode(); err == nil {
			m.inv.Compared.Successions = append(m.inv.Compared.Successions, file)
		}
	}
	return len(added) > 0
}

// noteStray has the next listing take in the stray's objects.
func (m *mirror) noteStray(o layout.Object, s *stray) {
	if m.inv.Compared.Strays == nil {
		m.inv.Compared.Strays = map[string]*stray{}
	}
	m.inv.Compared.Strays[m.name(o)] = s
	m.inv.Listed = false
}
