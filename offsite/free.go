package offsite

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/ledger"
	"holdfast/offsite/destination"
	"holdfast/offsite/layout"
	"holdfast/offsite/remote"
)

// This file holds the only way to delete from a copy before the 60 days.
//
// SPEC: Only the owner ends the 60 days early, with the kit, after seeing what goes. Locked objects stay.

// ErrNotOwner says that a kit belongs to no vault at a destination.
var ErrNotOwner = errors.New("the kit is not that of this vault, nor of another vault in this copy")

// maxShown is how many deleted snapshots a Surplus names, and maxTried how many are looked at for that.
const maxShown, maxTried = 20, 500

// Surplus is what the owner can delete at a destination now.
type Surplus struct {
	Objects, Bytes int64             // whose release is final
	Snapshots      []SurplusSnapshot // that are deleted, and can be recovered from the copy until then; newest first
	MayHaveMore    bool              // older ones were not looked at

	LockedBytes int64     // whose release is final too, and which stay
	LockedUntil time.Time // the end of their last lock

	Vaults []OtherVault // that share the destination
}

// SurplusSnapshot is a snapshot or a commit of buckets.
type SurplusSnapshot struct {
	ID     ident.CID
	Time   time.Time
	IsLast bool // the copy has no other whole snapshot of its source
}

// OtherVault is the copy of another vault, such as the one before a move.
type OtherVault struct {
	ID    ident.CID
	Bytes int64
	Last  time.Time // upload
	Goes  bool      // as a whole

	versions []remote.Version
}

// IsEmpty reports whether nothing would be deleted.
func (s Surplus) IsEmpty() bool {
	return s.Objects == 0 && !slices.ContainsFunc(s.Vaults, func(v OtherVault) bool { return v.Goes })
}

// Free shows a destination's Surplus to confirm, and deletes it unless that returns an error. Owner is the key of a kit.
//
// The vault's own kit frees its released data, and on a full disk also the copy of the vault that it has moved from.
// Another vault's kit frees that vault's copy. A bucket with locks keeps all other vaults, and a friend keeps
// each until its last lock has ended.
func Free(ctx context.Context, c Config, id string, owner ident.PrivateKey, confirm func(Surplus) error) error {
	chain, err := ledger.NewChain(c.Profile.Charter)
	if err != nil {
		return err
	}
	end, err := c.Book().Turn(ctx, id)
	if err != nil {
		return err
	}
	defer end()
	if err := c.Home.CheckCurrent(c.Profile); err != nil {
		return err
	}
	record, err := c.Book().Load(id)
	if err != nil {
		return err
	}
	conn, err := connect(c, &record, 0)
	if err != nil {
		return err
	}
	defer conn.Close()
	source := &vaultSource{config: c}
	defer source.close()
	return c.mirrorOf(record, conn, source).free(ctx, claim{owner.Public(), owner.Public() == chain.First().Owner}, confirm)
}

// claim is what a kit proves.
type claim struct {
	owner ident.PublicKey
	isOwn bool // it is the kit of the mirror's vault
}

func (m *mirror) free(ctx context.Context, kit claim, confirm func(Surplus) error) error {
	others, isKnown, err := m.otherVaults(ctx, kit)
	if err != nil {
		return err
	}
	if !kit.isOwn && !isKnown {
		return ErrNotOwner
	}
	s, due := Surplus{Vaults: others}, []layout.Object{}
	if kit.isOwn {
		if due, err = m.surplus(ctx, &s); err != nil {
			return err
		}
	}
	if err := confirm(s); err != nil || s.IsEmpty() {
		return err
	}
	err = forAll(ctx, due, m.deleteOne)
	for _, v := range others {
		if err == nil && v.Goes {
			err = m.deleteVault(ctx, v)
		}
	}
	return cmp.Or(err, m.save())
}

// surplus returns the released objects that no lock keeps, and describes them.
func (m *mirror) surplus(ctx context.Context, s *Surplus) (due []layout.Object, _ error) {
	p, err := m.source.Plan(ctx)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrVault, err)
	}
	m.wanted, m.saved = p.wanted(), m.now()
	if err := cmp.Or(m.compare(ctx, p, true), m.list(ctx, p)); err != nil {
		return nil, err
	}
	m.noteNeeds()
	going := map[ident.CID]bool{}
	for o := range m.freed(ctx, p) {
		if it := m.inv.get(o); m.now().After(it.Locked) {
			due, going[o.ID], s.Objects, s.Bytes = append(due, o), true, s.Objects+1, s.Bytes+it.size()
		} else {
			s.LockedBytes, s.LockedUntil = s.LockedBytes+it.size(), later(s.LockedUntil, it.Locked)
		}
	}
	if len(due) == 0 {
		return nil, nil
	}
	if err := m.nameSnapshots(ctx, p, going, s); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrVault, err)
	}
	return due, nil
}

// nameSnapshots names the last whole snapshots that go, and the newest of the others.
func (m *mirror) nameSnapshots(ctx context.Context, p *plan, going map[ident.CID]bool, s *Surplus) error {
	last, err := m.lastWhole(ctx, p)
	if err != nil {
		return err
	}
	named := map[ident.CID]bool{}
	name := func(whole wholeSnapshot, isLast bool) {
		if !named[whole.Entry] && slices.ContainsFunc(whole.segments, func(one segment) bool { return going[one.ID] }) {
			named[whole.Entry], s.Snapshots = true, append(s.Snapshots, SurplusSnapshot{whole.Entry, whole.Time, isLast})
		}
	}
	for _, whole := range last {
		name(whole, true)
	}
	deleted := slices.DeleteFunc(m.copiedSnapshots(p), func(one snapshot) bool { return !one.Deleted })
	slices.SortStableFunc(deleted, func(a, b snapshot) int { return b.Time.Compare(a.Time) })
	for i, one := range deleted {
		if s.MayHaveMore = i == maxTried || len(named) >= maxShown; s.MayHaveMore {
			break
		}
		segments, err := m.source.SegmentsOf(ctx, one)
		if err != nil {
			return err
		}
		if m.conditionOf(segments) > absent {
			name(wholeSnapshot{one, segments}, false)
		}
	}
	slices.SortStableFunc(s.Snapshots, func(a, b SurplusSnapshot) int { return b.Time.Compare(a.Time) })
	return nil
}

// otherVaults also reports whether the kit is that of one of them.
func (m *mirror) otherVaults(ctx context.Context, kit claim) (all []OtherVault, isKnown bool, _ error) {
	found, count := map[ident.CID]OtherVault{}, 0
	for v, err := range m.store.List(ctx, "") {
		if err != nil {
			return nil, false, fmt.Errorf("list the copy: %w", err)
		}
		id, _, ok := layout.Parse(v.Name)
		if !ok || id == m.inv.vault {
			continue
		}
		other := found[id]
		found[id] = OtherVault{ID: id, Bytes: other.Bytes + v.Size, Last: later(other.Last, v.Uploaded), versions: append(other.versions, v)}
		if count++; count > maxListed || len(found) > maxVaults {
			return nil, false, fmt.Errorf("list the copy: it has over %d vaults or %d versions", maxVaults, maxListed)
		}
	}
	for _, id := range slices.SortedFunc(maps.Keys(found), ident.CID.Compare) {
		v := found[id]
		isOwned := m.isOwnedBy(ctx, v, kit.owner)
		isFormer := kit.isOwn && m.record.Full && id == m.record.Former.Vault
		v.Goes = (isOwned || isFormer) && m.mayGo(ctx, v)
		all, isKnown = append(all, v), isKnown || isOwned
	}
	return all, isKnown, nil
}

func isFirstCharter(v remote.Version) bool {
	_, o, _ := layout.Parse(v.Name)
	return o.Kind == layout.Charter && o.Number == 1
}

func (m *mirror) isOwnedBy(ctx context.Context, v OtherVault, owner ident.PublicKey) bool {
	return slices.ContainsFunc(v.versions, func(file remote.Version) bool {
		if !isFirstCharter(file) {
			return false
		}
		var signed ident.Signed
		if content, err := readLedgerFile(ctx, m.store, layout.Charter, file); err != nil || wire.Decode(content, &signed) != nil {
			return false
		}
		chain, err := ledger.NewChain(signed)
		return err == nil && chain.ID() == v.ID && chain.First().Owner == owner
	})
}

// deleteVault deletes the first charter last, so that the same kit can finish after an interruption.
func (m *mirror) deleteVault(ctx context.Context, v OtherVault) error {
	for _, charters := range []bool{false, true} {
		some := slices.DeleteFunc(slices.Clone(v.versions), func(file remote.Version) bool { return isFirstCharter(file) != charters })
		if err := forAll(ctx, some, m.store.Delete); err != nil {
			return fmt.Errorf("delete the copy of vault %.8s: %w", v.ID.Hex(), err)
		}
	}
	if m.record.Former.Vault == v.ID {
		m.record.Former = destination.Copy{}
	}
	return nil
}
