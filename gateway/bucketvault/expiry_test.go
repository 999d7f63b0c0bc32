//go:build slow

package bucketvault_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"holdfast/bucket/tablestore"
	"holdfast/gateway/bucketvault"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/vault"
	"holdfast/vault/backuprun"
	"holdfast/vault/catalog"
	"holdfast/vault/replica"
	"holdfast/vault/replica/history"
)

func (g *gateway) expire(commits ...ident.CID) bucketvault.Deleted {
	g.t.Helper()
	return must(g.Delete(g.t.Context(), bucketvault.Deletion{Commits: commits}))(g.t)
}

// membersSay asks for an expiry without the client's own judgement, and returns how far it comes.
func (m *machine) membersSay(target ident.CID) (ledger.CaseState, error) {
	m.t.Helper()
	return m.membersSayTo(ledger.RequestExpiry, target)
}

// membersSayTo lets the owner ask if the kind is a release.
func (m *machine) membersSayTo(kind ledger.RequestKind, target ident.CID) (state ledger.CaseState, err error) {
	m.t.Helper()
	m.command(func(s *vault.Session) {
		by := s.Replica.Profile.Device
		if kind == ledger.RequestRelease {
			by = m.kit.Entropy.OwnerKey()
		}
		r := must(ledger.SignRequest(by, ledger.Request{
			Vault: s.Replica.Vault(), Charter: s.Replica.Charter().CID(), Kind: kind, Targets: []ident.CID{target},
			By: by.Public(), Clock: ledger.Millis(m.now()), Nonce: [16]byte{1},
		}))(m.t)
		_, err = s.Replica.Council().Tell(m.t.Context(), func(ctx context.Context, member poll.Seat) error {
			return member.Request(ctx, s.Replica.Vault(), r, ident.Signed{})
		})
		if err == nil {
			state = must(s.Requests.Case(m.t.Context(), r.CID().Hex()))(m.t).State
		}
	})
	return state, err
}

func TestExpiryCountsFromTheSuccessor(t *testing.T) {
	m, ctx := newWorld(t, 4, nil).join("gateway", ledger.Gateway), t.Context()
	g := m.gateway(true)
	one, dead := g.commit()
	d, _ := g.draft()
	d.Aside = true
	g.offer(d)
	m.pass(2 * expiryAfter)
	two, live := g.commit()
	three, _ := g.commit(live)
	if got := g.expire(one, two, three); len(got.Asked) > 0 {
		t.Errorf("asked for %v before a successor is old", got.Asked)
	}
	for _, entry := range []ident.CID{one, three} {
		if state, err := m.membersSay(entry); state != ledger.StateRetained {
			t.Errorf("an early request is %q: %v", state, err)
		}
	}
	m.pass(2 * expiryAfter)
	got := g.expire(one, two, three)
	if got.Commits != 2 || len(got.Waiting) != 1 || got.Waiting[0].Request.Targets[0] != three {
		t.Errorf("%d commits were released, and %d requests wait", got.Commits, len(got.Waiting))
	}
	reads(t, g, live)
	d, _ = g.draft(live, dead)
	if _, err := g.Commit(ctx, d); !errors.Is(err, tablestore.ErrReleased) {
		t.Errorf("a commit that needs a released log: %v", err)
	}
	g.commit(live)
	m.command(func(s *vault.Session) {
		if s.Replica.Releases.Segments[live.id] || !s.Replica.Releases.Segments[dead.id] || s.Replica.AllDeleted() {
			t.Errorf("released: the live log %v, the dead one %v", s.Replica.Releases.Segments[live.id], s.Replica.Releases.Segments[dead.id])
		}
	})
}

func TestGatewayKeepsToItsLane(t *testing.T) {
	office, ctx := newWorld(t, 4, nil), t.Context()
	m := office.join("gateway", ledger.Gateway)
	old, g := office.gateway(true), m.gateway(true)
	one, a := old.commit()
	two, b := old.commit(a)
	own, _ := g.commit(a, b)
	if _, err := m.membersSay(one); !errors.Is(err, ledger.ErrForbidden) {
		t.Errorf("an expiry in another lane: %v", err)
	}
	if _, err := g.Delete(ctx, bucketvault.Deletion{Commits: []ident.CID{own}, Release: true}); !errors.Is(err, replica.ErrNoRight) {
		t.Errorf("a release: %v", err)
	}
	check(t, g.Hold(ctx, own, m.now().Add(time.Hour), false))
	m.command(func(s *vault.Session) {
		hold := ledger.Entry{Kind: ledger.KindHold, Hold: ledger.Hold{Targets: []ident.CID{one}, Until: ledger.Millis(m.now().Add(time.Hour))}}
		if _, err := s.Replica.Append(ctx, s.Replica.Profile.Device, hold, ledger.HoldBody()); !errors.Is(err, ledger.ErrForbidden) {
			t.Errorf("a hold in another lane: %v", err)
		}
		if _, err := backuprun.Retag(ctx, s, []backuprun.Retagged{{Snapshot: catalog.Snapshot{Link: history.Link{CID: one}}}}, ""); !errors.Is(err, replica.ErrNoRight) {
			t.Errorf("a tag: %v", err)
		}
	})
	got := must(g.Delete(ctx, bucketvault.Deletion{Commits: []ident.CID{one, two}, Release: true, Owner: m.kit.Entropy.OwnerKey()}))(t)
	if got.Commits != 2 || got.Segments != 2 {
		t.Errorf("the owner released %d commits with %d segments, want only their metadata segments", got.Commits, got.Segments)
	}
	fresh := office.join("reader", ledger.Read).gateway(false)
	reads(t, fresh, a)
	reads(t, fresh, b)
}
