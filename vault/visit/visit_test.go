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
	"holdfast/ledger/ledgertest"
	"holdfast/ledger/member"
	"holdfast/p2p/poll"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/deletion/requeststest"
	"holdfast/vault/news"
	"holdfast/vault/replica/releases"
)

// One member that shows nonsense does not keep a guardian from seeing requests, and from a veto.
func TestVisitDespiteALiar(t *testing.T) {
	b := requeststest.NewChamber(t, 4, 3)
	old, _ := b.Snapshot("old", 1)
	b.Request(b.Lane.Key, []ident.CID{old})
	liar := b.Vault.Members[0].Node.Public()
	b.Seats[liar] = falseReleases{StoreSeat: b.Seats[liar].(requeststest.StoreSeat), cert: b.Vault.Release(old, old)}
	v := &Visit{council: b.Council, releases: releases.New("")}
	if cases, err := v.Cases(t.Context()); err != nil || len(cases) != 1 {
		t.Errorf("%d cases, %v", len(cases), err)
	}
}

// storeLanes is a member's own store, asked for lanes.
type storeLanes struct{ store *member.Store }

func (s storeLanes) Heads(_ context.Context, vault ident.CID, nonce [16]byte) (ident.Signed, error) {
	return s.store.Heads(vault, nonce)
}

func (s storeLanes) Links(_ context.Context, vault ident.CID, lane ident.PublicKey, from int64, limit int) ([][]byte, error) {
	return s.store.Links(vault, lane, from, limit)
}

// A guardian keeps no lanes, and is told of it all the same when automatic expiry takes snapshots of a
// device that makes none any more. What it takes of one that goes on is no news. Both hold if the
// certificate does not arrive.
func TestGuardianHearsOfExpiryOfASilentDevice(t *testing.T) {
	for _, silent := range []bool{true, false} {
		b := requeststest.NewChamberOf(t, 4, 0, func(c *ledger.Charter) {
			c.Retention, c.Cooling, c.Expiry = 0, 0, ledger.Expiry{After: int64(30 * requeststest.Day / time.Second), Newer: 1}
		})
		old, _ := b.Snapshot("old", 1)
		b.Snapshot("newer", 1)
		b.Now = b.Now.Add(31 * requeststest.Day)
		if !silent {
			b.Snapshot("of today", 1)
		}
		r := b.Vault.DraftRequest(ledger.RequestExpiry, old)
		r.Clock = ledger.Millis(b.Now)
		request, err := ledger.SignRequest(b.Lane.Key, r)
		b.Must(err)
		for _, s := range b.Stores {
			b.Must(s.Request(b.Vault.ID(), request, ident.Signed{}))
		}
		_, err = requests.CarryOut(t.Context(), b.Council, b.WantState(ledger.StatePassed))
		b.Must(err)
		for _, flooded := range []bool{false, true} {
			items, err := visitOf(b).News(t.Context())
			told := slices.ContainsFunc(items, func(n news.News) bool { return n.Kind == news.NewsRelease })
			if (err != nil) != flooded || told != silent {
				t.Errorf("silent: %v, flooded: %v, told: %v, %v", silent, flooded, kindsOf(items), err)
			}
			for node, seat := range b.Seats {
				b.Seats[node] = floodedReleases{seat}
			}
		}
	}
}

// shownLane is a member that shows some links as all of every lane.
type shownLane struct {
	laneReader
	links [][]byte
}

func (s shownLane) Links(_ context.Context, _ ident.CID, _ ident.PublicKey, from int64, _ int) ([][]byte, error) {
	return s.links[from-1:], nil
}

// A member that shows an entry which lost its place does not hide the enrolment that took it.
func TestLostEntryHidesNoEnrolment(t *testing.T) {
	b := requeststest.NewChamber(t, 4, 0)
	chain, err := ledger.NewChain(b.Vault.Signed)
	b.Must(err)
	owner, thief := b.Vault.OwnerLane(), ledgertest.Key("thief")
	final := owner.Enrol(b.Vault.Grant(thief, ledger.Full))
	lostLink, err := b.Vault.LinkOf(owner.Revoke(thief.Public()), 0, 0, 1, 2).Encode()
	b.Must(err)
	finalLink, err := b.Vault.LinkOf(final, 1, 1, 2, 3).Encode()
	b.Must(err)
	for _, liar := range b.Vault.Charter.Members {
		v := &Visit{council: b.Council, chain: chain, releases: releases.New(""), lanes: func(m ledger.Member) laneReader {
			if m.Node == liar.Node {
				return shownLane{links: [][]byte{lostLink}}
			}
			return shownLane{links: [][]byte{finalLink}}
		}}
		if all, err := v.News(t.Context()); err != nil || len(all) != 1 || all[0].ID != final.Entry.CID().Hex() {
			t.Errorf("%s lies: %v, %v", liar.Name, kindsOf(all), err)
		}
	}
}

// The members prove a change of the charter, and the charter itself has not arrived: it is news that is missing.
func TestMissingCharterIsNoCompleteLook(t *testing.T) {
	b := requeststest.NewChamber(t, 4, 0)
	owner := b.Vault.OwnerLane()
	step := owner.Succession(ledger.CharterBody{V: 1, Charter: b.Vault.Next(func(c *ledger.Charter) { c.Trash++ }), Freezes: b.Vault.Freezes(owner)})
	link, err := b.Vault.Link(step).Encode()
	b.Must(err)
	v := visitOf(b)
	v.lanes = func(ledger.Member) laneReader { return shownLane{links: [][]byte{link}} }
	if all, err := v.News(t.Context()); !errors.Is(err, poll.ErrNetwork) {
		t.Errorf("shown in the owner's lane: %v, %v", kindsOf(all), err)
	}
	v = visitOf(b)
	v.outdated = true
	if trash, err := v.Trash(t.Context()); err != nil || trash.Doubt == nil {
		t.Errorf("proved by another node: no doubt about the trash, %v", err)
	}
}

// falseReleases is a member that shows a release of no charter of the vault.
type falseReleases struct {
	requeststest.StoreSeat
	cert []byte
}

func (s falseReleases) Released(_ context.Context, _ ident.CID, from int64, _ int) ([][]byte, error) {
	if from > 1 {
		return nil, nil
	}
	p, err := ledger.Released{Seq: 1, Cert: s.cert}.Encode()
	return [][]byte{p}, err
}

func kindsOf(all []news.News) (out []news.NewsKind) {
	for _, n := range all {
		out = append(out, n.Kind)
	}
	slices.Sort(out)
	return out
}

// The trash time begins when members get a certificate. One that was kept back for longer than that
// is still reported as a deletion that can be undone, and has its last look.
func TestLastLookAtAReleaseThatWasKeptBack(t *testing.T) {
	b := requeststest.NewChamberOf(t, 4, 0, func(c *ledger.Charter) { c.Retention, c.Cooling, c.Trash = 0, 0, int64(6*requeststest.Day/time.Second) })
	old, segments := b.Snapshot("old", 1)
	b.Snapshot("new", 1)
	release := b.Vault.Release(b.Request(b.Vault.Owner, []ident.CID{old}).CID(), segments...)
	var consents []ident.Signed
	for _, s := range b.Stores {
		consent, err := s.Consent(b.Vault.ID(), ident.PublicKey{}, release)
		b.Must(err)
		consents = append(consents, consent)
	}
	cert, _, err := ledger.NewReleaseCertificate(release, consents, b.Vault.Charter)
	b.Must(err)
	b.Now = b.Now.Add(7 * requeststest.Day)
	for _, s := range b.Stores {
		b.Must(s.Release(b.Vault.ID(), cert))
	}
	chain, err := ledger.NewChain(b.Vault.Signed)
	b.Must(err)
	v := &Visit{council: b.Council, chain: chain, releases: releases.New(""), lanes: func(m ledger.Member) laneReader {
		return storeLanes{b.Seats[m.Node].(requeststest.StoreSeat).Store}
	}}
	end := b.Now.Add(6 * requeststest.Day)
	for _, step := range []struct {
		left time.Duration
		want []news.NewsKind
	}{{6 * requeststest.Day, []news.NewsKind{news.NewsRelease}}, {requeststest.Day, []news.NewsKind{news.NewsLastLook, news.NewsRelease}}, {-requeststest.Day, nil}} {
		b.Now = end.Add(-step.left)
		all, err := v.News(t.Context())
		open := slices.DeleteFunc(all, func(n news.News) bool { return !n.Open || !n.Until.Equal(end) })
		if err != nil || !slices.Equal(kindsOf(open), step.want) {
			t.Errorf("%v before the end: %v, %v", step.left, kindsOf(open), err)
		}
	}
}

// noReleases is a member that does not answer about releases.
type noReleases struct{ requeststest.StoreSeat }

func (noReleases) Released(context.Context, ident.CID, int64, int) ([][]byte, error) {
	return nil, ledger.ErrBehind
}

// noLinks is a member that does not answer about lanes.
type noLinks struct{ laneReader }

func (noLinks) Links(context.Context, ident.CID, ident.PublicKey, int64, int) ([][]byte, error) {
	return nil, ledger.ErrBehind
}

// A watch has not seen the vault if too few members answer one of its questions.
func TestNewsNeedAnswersToEveryQuestion(t *testing.T) {
	for _, c := range []struct {
		releases, links int // members that do not answer
		want            error
	}{{2, 2, nil}, {3, 0, poll.ErrNetwork}, {0, 3, poll.ErrNetwork}} {
		b := requeststest.NewChamber(t, 4, 0)
		chain, err := ledger.NewChain(b.Vault.Signed)
		b.Must(err)
		lanes := map[ident.PublicKey]laneReader{}
		for i, m := range b.Vault.Charter.Members {
			seat := b.Seats[m.Node].(requeststest.StoreSeat)
			if lanes[m.Node] = (storeLanes{seat.Store}); i < c.links {
				lanes[m.Node] = noLinks{}
			}
			if i < c.releases {
				b.Seats[m.Node] = noReleases{seat}
			}
		}
		v := &Visit{council: b.Council, chain: chain, releases: releases.New(""), lanes: func(m ledger.Member) laneReader { return lanes[m.Node] }}
		if _, err := v.News(t.Context()); !errors.Is(err, c.want) {
			t.Errorf("%+v: %v", c, err)
		}
		warned := false
		v.warn = func(string) { warned = true }
		if _, err := v.Cases(t.Context()); err != nil || warned != (c.releases > 2) {
			t.Errorf("%+v: a guardian's list: %v, warned: %v", c, err, warned)
		}
	}
}
