//go:build slow

package visit

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/deletion/requeststest"
	"holdfast/vault/news"
	"holdfast/vault/replica/releases"
)

// floodedReleases is a member whose earlier certificates take up all the time that a visit has.
type floodedReleases struct{ poll.Seat }

func (floodedReleases) Released(context.Context, ident.CID, int64, int) ([][]byte, error) {
	return nil, context.DeadlineExceeded
}

// inventsRelease is a member that names a release which does not exist.
type inventsRelease struct{ poll.Seat }

func (s inventsRelease) Cases(ctx context.Context, vault, after ident.CID) ([][]byte, error) {
	page, err := s.Seat.Cases(ctx, vault, after)
	for i, p := range page {
		k, failed := ledger.ParseCase(p)
		if failed == nil {
			k.Releases = []ident.CID{vault, vault}
			page[i], failed = k.Encode()
		}
		err = errors.Join(err, failed)
	}
	return page, err
}

// One member or device can have more releases certified than a visit ever fetches. A guardian still hears of
// a later deletion, is told that a veto comes too late, and can undo it.
func TestFloodOfReleasesBlocksNoUndo(t *testing.T) {
	b := requeststest.NewChamberOf(t, 4, 3, func(c *ledger.Charter) {
		c.Retention, c.Cooling, c.Trash = 0, 0, int64(7*requeststest.Day/time.Second)
	})
	entry, _ := b.Snapshot("one", 1)
	request := b.Request(b.Vault.Owner, []ident.CID{entry}).CID()
	b.Approve(2)
	_, err := requests.CarryOut(t.Context(), b.Council, b.Only())
	b.Must(err)
	for node, seat := range b.Seats {
		b.Seats[node] = floodedReleases{seat}
	}
	liar := b.Vault.Members[0].Node.Public()
	b.Seats[liar] = inventsRelease{b.Seats[liar]}
	v := visitOf(b)

	expect := func(want ...news.NewsKind) {
		t.Helper()
		all, err := v.News(t.Context())
		ahead := kindsOf(slices.DeleteFunc(all, func(n news.News) bool { return !n.Until.After(b.Now) }))
		if err == nil || !slices.Equal(ahead, want) {
			t.Errorf("news with a deadline: %v, want %v and an error: %v", ahead, want, err)
		}
	}
	expect(news.NewsRelease)
	b.Now = b.Now.Add(6 * requeststest.Day)
	expect(news.NewsLastLook, news.NewsRelease)

	k, err := v.Case(t.Context(), request.Hex())
	b.Must(err)
	if _, err := v.Opine(t.Context(), k, ledger.Veto, b.Guardians[2]); !errors.Is(err, requests.ErrCarriedOut) {
		t.Errorf("a veto after the release: %v", err)
	}
	n, err := v.Undo(t.Context(), k, b.Guardians[2])
	if _, undone := b.Released(1); n != 1 || undone != 1 || err != nil {
		t.Errorf("%d reported and %d undone: %v", n, undone, err)
	}
}

// namesEnd is a member that names a false end of every trash period.
type namesEnd struct {
	poll.Seat
	b      *requeststest.Chamber
	member int
	end    int64 // ms; 0 refuses
}

func (s namesEnd) Standing(_ context.Context, vault ident.CID, nonce [16]byte, asked []ident.CID) (ident.Signed, error) {
	if s.end == 0 {
		return ident.Signed{}, context.DeadlineExceeded
	}
	m := s.b.Vault.Members[s.member]
	st := ledger.Standing{Vault: vault, Charter: vault, Nonce: nonce, Operator: m.Operator.Public(), Clock: ledger.Millis(s.b.Now)}
	for _, id := range asked {
		st.States = append(st.States, ledger.ReleaseStanding{Release: id, State: ledger.ReleaseCertified, Until: s.end})
	}
	return ledger.SignStanding(m.Vote, st)
}

// visitOf is a guardian's first visit.
func visitOf(b *requeststest.Chamber) *Visit {
	chain, err := ledger.NewChain(b.Vault.Signed)
	b.Must(err)
	return &Visit{council: b.Council, chain: chain, releases: releases.New(""), warn: func(string) {}, lanes: func(ledger.Member) laneReader {
		return storeLanes{b.Stores[1]}
	}}
}

// One member is away. Another one calls the trash period over, or names no end. The remaining two are enough
// for the announcement and the reminder, whether the certificate was kept back or does not arrive.
func TestLiarEndsNoTrashPeriod(t *testing.T) {
	b := requeststest.NewChamberOf(t, 4, 0, func(c *ledger.Charter) {
		c.Retention, c.Cooling, c.Trash = 0, 0, int64(6*requeststest.Day/time.Second)
	})
	old, segments := b.Snapshot("old", 1)
	release := b.Vault.Release(b.Request(b.Vault.Owner, []ident.CID{old}).CID(), segments...)
	var consents []ident.Signed
	for _, s := range b.Stores {
		consent, err := s.Consent(b.Vault.ID(), ident.PublicKey{}, release)
		b.Must(err)
		consents = append(consents, consent)
	}
	cert, _, err := ledger.NewReleaseCertificate(release, consents, b.Vault.Charter)
	b.Must(err)
	b.Now = b.Now.Add(10 * requeststest.Day)
	for _, s := range b.Stores {
		b.Must(s.Release(b.Vault.ID(), cert))
	}
	b.Now = b.Now.Add(5 * requeststest.Day)
	for _, flooded := range []bool{false, true} {
		for _, end := range []int64{0, 1} {
			for i, m := range b.Vault.Members {
				var seat poll.Seat = requeststest.StoreSeat{Store: b.Stores[i]}
				if flooded {
					seat = floodedReleases{seat}
				}
				if i < 2 {
					seat = namesEnd{seat, b, i, end * int64(i)}
				}
				b.Seats[m.Node.Public()] = seat
			}
			all, _ := visitOf(b).News(t.Context())
			ahead := kindsOf(slices.DeleteFunc(all, func(n news.News) bool { return !n.Open || !n.Until.After(b.Now) }))
			if !slices.Equal(ahead, []news.NewsKind{news.NewsLastLook, news.NewsRelease}) {
				t.Errorf("flooded: %v, the liar's end: %d: open news: %v", flooded, end, ahead)
			}
		}
	}
}

// floodedTwice is a member with time for one certificate in each question, whose list of cases breaks off
// after one. It still shows the case of a release that is named.
type floodedTwice struct {
	poll.Seat
	spent bool
}

func (s *floodedTwice) Released(ctx context.Context, vault ident.CID, from int64, _ int) ([][]byte, error) {
	if s.spent {
		s.spent = false
		return nil, context.DeadlineExceeded
	}
	page, err := s.Seat.Released(ctx, vault, from, 1)
	s.spent = len(page) > 0
	return page, err
}

func (s *floodedTwice) Cases(ctx context.Context, vault, after ident.CID) ([][]byte, error) {
	page, err := s.Seat.Cases(ctx, vault, after)
	switch {
	case len(page) == 0:
		return nil, context.DeadlineExceeded
	case !after.Defined():
		return page[len(page)-1:], err
	}
	return page, err
}

// Earlier releases hide a certificate, and later ones hide its case. A guardian still hears of it and undoes it.
func TestFloodsBeforeAndAfterHideNoRelease(t *testing.T) {
	b := requeststest.NewChamberOf(t, 4, 0, func(c *ledger.Charter) {
		c.Retention, c.Cooling, c.Trash = 0, 0, int64(7*requeststest.Day/time.Second)
	})
	var last string
	for _, tag := range []string{"one", "two", "three", "four"} {
		entry, _ := b.Snapshot(tag, 1)
		last = b.Request(b.Vault.Owner, []ident.CID{entry}).CID().Hex()
		k, err := visitOf(b).Case(t.Context(), last)
		b.Must(err)
		_, err = requests.CarryOut(t.Context(), b.Council, k)
		b.Must(err)
	}
	for node, seat := range b.Seats {
		b.Seats[node] = &floodedTwice{Seat: seat}
	}
	all, err := visitOf(b).News(t.Context())
	if err != nil || !slices.ContainsFunc(all, func(n news.News) bool { return n.Kind == news.NewsRelease && n.Open && n.Case.ID() == last }) {
		t.Errorf("news: %v, %v", kindsOf(all), err)
	}
	trash, err := visitOf(b).Trash(t.Context())
	if err != nil || len(trash.Releases.Forgotten) != 4 {
		t.Errorf("the trash knows %d of 4 snapshots: %v", len(trash.Releases.Forgotten), err)
	}
	v := visitOf(b)
	k, err := v.Case(t.Context(), last)
	b.Must(err)
	if n, err := v.Undo(t.Context(), k, b.Vault.Owner); n != 1 || err != nil {
		t.Errorf("%d undone: %v", n, err)
	}
}
