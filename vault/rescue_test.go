//go:build slow

package vault_test

import (
	"context"
	"errors"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/testnet"
	"holdfast/vault/charters"
	"holdfast/vault/clienttest"
	"holdfast/vault/devices"
	"holdfast/vault/replica"
)

// loseVotes has nodes lose their disks, and run again with empty ones.
func loseVotes(t *testing.T, n *testnet.Network, names ...string) {
	t.Helper()
	for _, name := range names {
		if _, err := n.Break(t.Context(), testnet.Wipe, name); err != nil {
			t.Fatal(err)
		}
		if _, err := n.Heal(t.Context(), name); err != nil {
			t.Fatal(err)
		}
	}
}

func votersOf(m *clienttest.Merchant) replica.Voters {
	m.T.Helper()
	s := m.Open()
	defer s.Close()
	if _, err := s.Replica.Sync(m.T.Context()); err != nil {
		m.T.Fatal(err)
	}
	return s.Replica.Voters()
}

// askAgain makes a newer copy of a request, as anybody with the words can.
func askAgain(m *clienttest.Merchant, request ident.CID) ident.CID {
	m.T.Helper()
	s := m.Open()
	defer s.Close()
	k, err := s.Requests.Case(m.T.Context(), request.Hex())
	if err != nil {
		m.T.Fatal(err)
	}
	k.Request.Reason = "again"
	signed, err := ledger.SignRequest(m.Kit.Entropy.OwnerKey(), k.Request)
	if err == nil {
		_, err = s.Replica.Council().Tell(m.T.Context(), func(ctx context.Context, seat poll.Seat) error {
			return seat.Request(ctx, s.Replica.Vault(), signed, k.Papers.Successor)
		})
	}
	if err != nil {
		m.T.Fatal(err)
	}
	return signed.CID()
}

// TestRescue: three of eight members lose their disks, one after the other. The first
// loss is told; after the third no backup is possible, and all that is stored comes back.
// With two guardians' approval the vault goes on, and nothing is sent again. A newer request
// for a rescue does not hold that up.
func TestRescue(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	n := clienttest.NewNetwork(t, 8, 8)
	m := createOn(t, n, 0)
	keys, appoint := appointing(t, m)
	mustChange(m, appoint)
	tree := makeTree(t, 51)
	m.Backup(tree)

	loseVotes(t, n, "node-1")
	if v := votersOf(m); len(v.Lost) != 1 || v.MayLose() != 1 || !v.Accept() {
		t.Fatalf("after the first loss: %+v", v)
	}
	m.Backup(tree)
	loseVotes(t, n, "node-2", "node-3")
	if v := votersOf(m); len(v.Lost) != 3 || v.MayLose() != -1 || v.Accept() {
		t.Fatalf("after the third loss: %+v", v)
	}
	if err := tryBackup(m, []byte("stuck")); !errors.Is(err, replica.ErrVotesLost) || !errors.Is(err, poll.ErrNoQuorum) {
		t.Fatalf("a backup without a quorum: %v", err)
	}
	m.Restore("latest", tree)

	renew := charters.Change{Renew: true}
	out, err := tryChange(m, renew)
	if !errors.Is(err, charters.ErrWaits) || !out.Request.Defined() || len(out.Rescue.Lost) != 3 || !out.Rescue.Certain {
		t.Fatalf("%+v, %v", out, err)
	}
	approveChange(m, out.Request, keys[0])
	planted := askAgain(m, out.Request)
	again, err := tryChange(m, renew)
	if !errors.Is(err, charters.ErrWaits) || again.Request != out.Request {
		t.Fatalf("%+v, %v", again, err)
	}
	if named, err := tryChange(m, charters.Change{Request: planted}); !errors.Is(err, charters.ErrWaits) || named.Request != planted {
		t.Fatalf("by its ID: %+v, %v", named, err)
	}
	approveChange(m, out.Request, keys[2])
	if next := mustChange(m, renew); next.Number != 3 {
		t.Fatalf("charter %d", next.Number)
	}
	if v := votersOf(m); len(v.Lost) != 0 || v.Able != 8 {
		t.Errorf("after the rescue: %+v", v)
	}
	r := m.Backup(tree)
	if r.Snapshot.Stats.Added > 50_000 || r.Final.Acks < r.Final.Members-1 {
		t.Errorf("%d bytes were sent again; %d of %d members", r.Snapshot.Stats.Added, r.Final.Acks, r.Final.Members)
	}
	m.Restore("latest", tree)
	empty := clienttest.EmptyMachine(t, n)
	if _, err := devices.Claim(t.Context(), empty.Home, devices.ClaimOptions{Kit: m.Kit, Name: "shop", Rights: ledger.Read, Device: "empty", Options: empty.Options()}); err != nil {
		t.Fatal(err)
	}
	empty.Restore("latest", tree)
}
