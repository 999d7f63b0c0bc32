package catchup

import (
	"context"
	"maps"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/member"
)

// This file holds from where on a member is asked for its releases.

// pullPlace is how far a member's releases have been looked through.
//
// SPEC: A release that finds no room there, or comes without its request, is passed over, and read again after all
// later ones.
// So strangers' vaults, which may take all the room, hold up no other vault.
type pullPlace struct {
	ledgers *member.Store   // that has taken them: another one, after a change of disks, may know less
	last    ledger.Bookmark // the last one that was looked at
	missed  int64           // number of the first that was passed over, or 0
}

func bookmarkOf(seq int64, release ident.CID) ledger.Bookmark {
	name := ledger.FingerprintOf(release)
	return ledger.Bookmark{Number: seq, Tag: [8]byte(name[:])}
}

// place returns where a member's releases are read on; false if that has not been found since the start.
func (t *vaultPull) place(at pullCursor) (pullPlace, bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if place, known := t.cursors[at]; known && place.ledgers == t.store {
		return place, true
	}
	return pullPlace{}, false
}

func (t *vaultPull) setPlace(at pullCursor, place pullPlace) {
	t.mu.Lock()
	defer t.mu.Unlock()
	place.ledgers = t.store
	t.cursors[at] = place
}

func (t *vaultPull) next(at pullCursor) int64 {
	place, _ := t.place(at)
	return place.last.Number + 1
}

func (t *vaultPull) pass(at pullCursor, release ledger.Bookmark, kept bool) {
	place, _ := t.place(at)
	if place.last = release; !kept && place.missed == 0 {
		place.missed = release.Number
	}
	t.setPlace(at, place)
}

// again begins at the first that was passed over, and reports whether any was.
func (t *vaultPull) again(at pullCursor) bool {
	place, _ := t.place(at)
	if place.missed > 0 {
		t.setPlace(at, pullPlace{last: ledger.Bookmark{Number: place.missed - 1}})
	}
	return place.missed > 0
}

// findPlace goes on after a restart at the saved bookmark, if the member still shows that release under
// that number. Otherwise its numbers are others now, and it shows all its releases again.
func (t *vaultPull) findPlace(ctx context.Context, m ledger.Member, at pullCursor) error {
	if _, known := t.place(at); known {
		return nil
	}
	var saved ledger.Bookmark
	err := t.use(ctx, func(s *member.Store) (err error) {
		saved, err = s.Bookmark(t.vault, member.OfReleases, at.operator)
		return err
	})
	if err != nil || saved.Number < 1 {
		return err
	}
	page, err := ask(ctx, func(ctx context.Context) ([][]byte, error) {
		return t.At(m.Node).Released(ctx, t.vault, saved.Number, 1)
	})
	if err != nil {
		return err
	}
	var place pullPlace
	for _, encoded := range page {
		if r, about, err := parseReleased(encoded); err == nil && bookmarkOf(r.Seq, about.CID()) == saved {
			place.last = saved
		}
	}
	t.setPlace(at, place)
	return nil
}

// savePlace keeps a place through a restart, unless something before it waits in memory to be tried again.
func (t *vaultPull) savePlace(ctx context.Context, at pullCursor) error {
	place, _ := t.place(at)
	if place.missed > 0 || place.last.Tag == (ledger.Bookmark{}).Tag || t.refused.has(t.vault) || t.late.has(t.vault) {
		return nil
	}
	return t.use(ctx, func(s *member.Store) error { return s.SetBookmark(t.vault, member.OfReleases, at.operator, place.last) })
}

// fromTheStart has the members of the vault show all that was released once more.
func (t *vaultPull) fromTheStart(ctx context.Context) error {
	clear(t.before.with)
	t.mu.Lock()
	maps.DeleteFunc(t.cursors, func(at pullCursor, _ pullPlace) bool { return at.vault == t.vault })
	t.mu.Unlock()
	return t.use(ctx, func(s *member.Store) error { return s.DropBookmarks(t.vault, member.OfReleases) })
}

// Damaged has the members of a vault show all its releases again, which repairs their files here. It does so
// once until the node restarts: a reader that meets the damage again must not keep the repair from reaching it.
func (u *Puller) Damaged(vault ident.CID) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if _, known := u.damaged[vault]; !known {
		u.damaged[vault] = true
		u.hurryLocked(vault)
	}
}

// rereadIfDamaged does what Damaged has asked for.
func (t *vaultPull) rereadIfDamaged(ctx context.Context) {
	t.mu.Lock()
	damaged := t.damaged[t.vault]
	t.mu.Unlock()
	if damaged && t.fromTheStart(ctx) == nil {
		t.mu.Lock()
		defer t.mu.Unlock()
		t.damaged[t.vault] = false
	}
}
