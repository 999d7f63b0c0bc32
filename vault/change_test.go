//go:build slow

package vault_test

import (
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/testnet"
	"holdfast/vault"
	"holdfast/vault/charters"
	"holdfast/vault/clienttest"
	"holdfast/vault/devices"
	"holdfast/vault/guardian"
	"holdfast/vault/local"
	"holdfast/vault/sessiontest"
	"holdfast/vault/status"
)

// tryChange runs one change in a session of its own.
func tryChange(m *clienttest.Merchant, c charters.Change) (charters.Changed, error) {
	m.T.Helper()
	s := m.Open()
	defer s.Close()
	return s.Charters.Change(m.T.Context(), m.Kit.Entropy, c)
}

func mustChange(m *clienttest.Merchant, c charters.Change) ledger.Charter {
	m.T.Helper()
	out, err := tryChange(m, c)
	if err != nil || !out.Done {
		m.T.Fatalf("%+v, %v", out, err)
	}
	return out.Charter
}

// createOn makes a vault with these operators alone, with short times.
func createOn(t testing.TB, n *testnet.Network, cooling time.Duration, operators ...ident.PublicKey) *clienttest.Merchant {
	t.Helper()
	m := clienttest.EmptyMachine(t, n)
	_, _, err := vault.Create(t.Context(), m.Home, vault.CreateOptions{
		Name: "shop", Bootstrap: n.Bootstrap()[:1], Retention: time.Hour, Cooling: cooling, Rights: ledger.Full, Device: "machine",
		Operators: operators, Options: m.Options(),
		KeepKit: func(k local.Kit) error { m.Kit = k; return nil },
	})
	if err != nil {
		t.Fatal(err)
	}
	return m
}

// charterInForce returns the charter in force, and leaves nothing open: whoever opens the vault
// then would wait for the index.
func charterInForce(m *clienttest.Merchant) ledger.Charter {
	m.T.Helper()
	s := m.Open()
	defer s.Close()
	return s.Replica.Charter()
}

// TestChangeRenews: every member gets another vote key; what was stored before is read,
// and more is stored, by a device that was away meanwhile.
func TestChangeRenews(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	n := clienttest.NewNetwork(t, 4, 4)
	m := clienttest.CreateVault(t, n)
	tree := makeTree(t, 31)
	m.Backup(tree)
	other := m.Joined("host", devices.NewDevice{Rights: ledger.Full})
	before := charterInForce(m)
	next := mustChange(m, charters.Change{Renew: true})
	if next.Number != 2 || next.Prev != before.CID() {
		t.Fatalf("charter %d after %s", next.Number, next.Prev)
	}
	for i, was := range before.Members {
		if is := next.Members[i]; is.Vote == was.Vote || is.Node != was.Node {
			t.Errorf("%s keeps its vote key", was.Name)
		}
	}
	r := other.Backup(tree, makeTree(t, 32))
	if !r.Complete() {
		t.Errorf("not complete: %+v", r.Durability)
	}
	if st := m.Restore(r.ID(), tree); st.Freshness != ledger.FreshProven {
		t.Errorf("freshness %v", st.Freshness)
	}
	empty := clienttest.EmptyMachine(t, n)
	got, err := devices.Claim(t.Context(), empty.Home, devices.ClaimOptions{Kit: m.Kit, Name: "shop", Rights: ledger.Read, Device: "empty", Options: empty.Options()})
	if err != nil || got.Charter.CID() != next.CID() || got.Standing.Freshness != ledger.FreshProven {
		t.Fatalf("charter %d, %+v, %v", got.Charter.Number, got.Standing, err)
	}
	empty.Restore(r.ID(), tree)
	if again := mustChange(m, charters.Change{}); again.CID() != next.CID() {
		t.Error("a change of nothing changes the charter")
	}
}

// TestChangeBringsBackAMember: a member whose volume was lost, and its ledgers with it,
// keeps the vault again, and votes in it under another key.
func TestChangeBringsBackAMember(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	n := clienttest.NewNetwork(t, 4, 4)
	m := clienttest.CreateVault(t, n)
	tree := makeTree(t, 38)
	m.Backup(tree)
	if _, err := n.Break(t.Context(), testnet.Wipe, "node-2"); err != nil {
		t.Fatal(err)
	}
	if _, err := n.Heal(t.Context(), "node-2"); err != nil {
		t.Fatal(err)
	}
	if next := mustChange(m, charters.Change{Renew: true}); next.Number != 2 {
		t.Fatalf("charter %d", next.Number)
	}
	if r := m.Backup(tree, makeTree(t, 39)); !r.Complete() {
		t.Errorf("%d of %d members, %+v", r.Final.Acks, r.Final.Members, r.Durability)
	}
}

// TestChangeInterrupted: a run that is killed when the members have frozen holds other
// machines up, and takes nothing from them; the same command, or another change, goes on.
func TestChangeInterrupted(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	n := clienttest.NewNetwork(t, 4, 4)
	m := clienttest.CreateVault(t, n)
	tree := makeTree(t, 35)
	m.Backup(tree)
	s := m.Open()
	if err := sessiontest.FreezeFor(t.Context(), s, m.Kit.Entropy, charters.Change{Renew: true}); err != nil {
		t.Fatal(err)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	if err := tryBackup(m, []byte("meanwhile")); !errors.Is(err, ledger.ErrFrozen) {
		t.Errorf("a backup under a frozen charter: %v", err)
	}
	wantVerdict(m, status.VerdictNoBackups)
	m.Restore("latest", tree)
	if next := mustChange(m, charters.Change{Alter: func(c *ledger.Charter) error { c.Retention = 7200; return nil }}); next.Number != 2 || next.Retention != 7200 {
		t.Errorf("charter %d, retention %d", next.Number, next.Retention)
	}
	if err := tryBackup(m, []byte("afterwards")); err != nil {
		t.Errorf("a backup under the next charter: %v", err)
	}
	wantVerdict(m, status.VerdictSafe)
}

// TestChangeUntold: the only machine of a vault is killed when it has noted a new charter, and
// before it has told a member. It tells them the next time, and reads and adds as before.
func TestChangeUntold(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	m := clienttest.CreateVault(t, clienttest.NewNetwork(t, 4, 4))
	tree := makeTree(t, 35)
	m.Backup(tree)
	s := m.Open()
	if err := sessiontest.KeepUntold(t, s, m.Kit.Entropy, charters.Change{Renew: true}); err != nil {
		t.Fatal(err)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	m.Restore("latest", tree)
	if err := tryBackup(m, []byte("afterwards")); err != nil {
		t.Errorf("a backup under the next charter: %v", err)
	}
}

// operatorsOf returns the operators of a network's nodes.
func operatorsOf(t testing.TB, n *testnet.Network) []ident.PublicKey {
	t.Helper()
	m := clienttest.CreateVault(t, n)
	var out []ident.PublicKey
	for _, member := range charterInForce(m).Members {
		out = append(out, member.Operator)
	}
	return out
}

// TestChangeReplacesAMember: the new member has the ledger and votes, the old one does
// not; when f others are away the vault goes on. A rotated recipient is read by who has
// the words.
func TestChangeReplacesAMember(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	n := clienttest.NewNetwork(t, 5, 5)
	all := operatorsOf(t, n)
	m := createOn(t, n, 0, all[:4]...)
	tree := makeTree(t, 33)
	m.Backup(tree)
	replace := charters.Change{Replace: map[ident.PublicKey]ident.PublicKey{all[0]: all[4]}, Rotate: true}
	next := mustChange(m, replace)
	if _, ok := next.Member(all[0]); ok || len(next.Members) != 4 || next.Identity != 2 {
		t.Fatalf("members %v, identity %d", next.Members, next.Identity)
	}
	r := m.Backup(tree, makeTree(t, 34))
	if !r.Complete() {
		t.Errorf("not complete: %+v, acks %d", r.Durability, r.Final.Acks)
	}
	m.Restore("latest", tree)
	empty := clienttest.EmptyMachine(t, n)
	if _, err := devices.Claim(t.Context(), empty.Home, devices.ClaimOptions{Kit: m.Kit, Name: "shop", Rights: ledger.Read, Device: "empty", Options: empty.Options()}); err != nil {
		t.Fatal(err)
	}
	empty.Restore("latest", tree)
	// One more of the first members cannot go without anybody's consent.
	if _, err := tryChange(m, charters.Change{Remove: all[1:2]}); !errors.Is(err, charters.ErrUnguarded) {
		t.Errorf("a second member is removed: %v", err)
	}
	if _, err := tryChange(m, charters.Change{Replace: map[ident.PublicKey]ident.PublicKey{{1}: {2}}}); !errors.Is(err, charters.ErrNoMember) {
		t.Errorf("nobody is replaced: %v", err)
	}
	// A member that has joined later and is away holds no change up.
	late, _ := next.Member(all[4])
	if _, err := n.Break(t.Context(), testnet.Kill, "operator="+late.Name); err != nil {
		t.Fatal(err)
	}
	if next := mustChange(m, charters.Change{Rotate: true}); next.Identity != 3 {
		t.Errorf("charter %d, identity %d", next.Number, next.Identity)
	}
}

// TestChangeThatLowers: without guardians nothing is lowered; the first guardians wait
// for the cooling-off; with them, a lowering waits for two of them, and the same call
// completes it.
func TestChangeThatLowers(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	n := clienttest.NewNetwork(t, 4, 4)
	m := createOn(t, n, 0, operatorsOf(t, n)...)
	lower := charters.Change{Alter: func(c *ledger.Charter) error { c.Retention = 60; return nil }}
	if _, err := tryChange(m, lower); !errors.Is(err, charters.ErrUnguarded) {
		t.Fatalf("retention is lowered without guardians: %v", err)
	}
	keys, appoint := appointing(t, m)
	out, err := tryChange(m, appoint)
	if err != nil || !out.Done || len(out.Lowers) != 1 {
		t.Fatalf("%+v, %v", out, err)
	}
	out, err = tryChange(m, lower)
	if !errors.Is(err, charters.ErrWaits) || out.Done || !out.Request.Defined() {
		t.Fatalf("%+v, %v", out, err)
	}
	again, err := tryChange(m, lower)
	if !errors.Is(err, charters.ErrWaits) || again.Request != out.Request {
		t.Fatalf("%+v, %v", again, err)
	}
	approveChange(m, out.Request, keys[0])
	if _, err := tryChange(m, lower); !errors.Is(err, charters.ErrWaits) {
		t.Fatalf("one guardian is enough: %v", err)
	}
	approveChange(m, out.Request, keys[2])
	if next := mustChange(m, charters.Change{Request: out.Request}); next.Retention != 60 || next.Number != 3 {
		t.Errorf("charter %d, retention %d", next.Number, next.Retention)
	}
	if next := mustChange(m, lower); next.Number != 3 {
		t.Errorf("charter %d", next.Number)
	}
	raise := charters.Change{Alter: func(c *ledger.Charter) error { c.Retention = 3600; return nil }}
	if next := mustChange(m, raise); next.Retention != 3600 || next.Number != 4 {
		t.Errorf("charter %d, retention %d", next.Number, next.Retention)
	}
}

// A change that has passed at some members only stops no backup: those would freeze for it,
// and the others would not.
func TestChangeFreezesNobodyTooEarly(t *testing.T) {
	race.Skip(t, race.Sequential)
	t.Parallel()
	var ahead atomic.Int64
	n := clienttest.StartNetwork(t, testnet.Config{Nodes: 4, Operators: 4, Clock: func(name string) func() time.Time {
		if name == "node-1" || name == "node-2" {
			return func() time.Time { return time.Now().Add(time.Duration(ahead.Load())) }
		}
		return time.Now
	}})
	m := clienttest.EmptyMachine(t, n)
	_, _, err := vault.Create(t.Context(), m.Home, vault.CreateOptions{
		Name: "shop", Bootstrap: n.Bootstrap()[:1], Cooling: time.Minute, Rights: ledger.Full, Device: "machine", Options: m.Options(),
		KeepKit: func(k local.Kit) error { m.Kit = k; return nil },
	})
	if err != nil {
		t.Fatal(err)
	}
	_, appoint := appointing(t, m)
	for _, at := range []time.Duration{0, 2 * time.Minute} {
		ahead.Store(int64(at))
		if _, err := tryChange(m, appoint); !errors.Is(err, charters.ErrWaits) {
			t.Fatalf("%v later: %v", at, err)
		}
	}
	if err := tryBackup(m, []byte("meanwhile")); err != nil {
		t.Errorf("the vault is stopped: %v", err)
	}
}

// appointing makes three guardians, and the change that appoints them.
func appointing(t testing.TB, m *clienttest.Merchant) ([]guardian.Key, charters.Change) {
	t.Helper()
	keys, public := people(t, "Ann", "Bob", "Eve")
	sharing, err := guardian.Split(m.Kit.Entropy, charterInForce(m).Salt, public, 2)
	if err != nil {
		t.Fatal(err)
	}
	return keys, charters.Change{Alter: func(c *ledger.Charter) error {
		c.Guardians, c.Threshold, c.Secret = sharing.Guardians, sharing.Threshold, sharing.Secret
		return nil
	}}
}

// approveChange hands a guardian's approval to every member.
func approveChange(m *clienttest.Merchant, request ident.CID, key guardian.Key) {
	m.T.Helper()
	s := m.Open()
	defer s.Close()
	signed, err := ledger.SignOpinion(key.Approval, ledger.Approve, ledger.Opinion{
		Vault: s.Replica.Vault(), Charter: s.Replica.Charter().CID(), Request: request, Clock: ledger.Millis(time.Now()),
	})
	if err != nil {
		m.T.Fatal(err)
	}
	if err := sessiontest.HandOpinion(m.T.Context(), s, ledger.Approve, signed); err != nil {
		m.T.Fatal(err)
	}
}

// A rescue is interrupted when the wiped members have only the first charter again. Its other members
// are gone, so they cannot catch up by themselves.
func TestRescueAfterAnInterruptedAdmission(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	n, ctx := clienttest.NewNetwork(t, 6, 6), t.Context()
	all := operatorsOf(t, n)
	m := createOn(t, n, 0, all[:4]...)
	check := func(_ any, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	keys, appoint := appointing(t, m)
	first := mustChange(m, appoint)
	out, err := tryChange(m, charters.Change{Replace: map[ident.PublicKey]ident.PublicKey{all[2]: all[4], all[3]: all[5]}})
	if !errors.Is(err, charters.ErrWaits) {
		t.Fatal(err)
	}
	approveChange(m, out.Request, keys[0])
	approveChange(m, out.Request, keys[1])
	now := mustChange(m, charters.Change{Request: out.Request})
	var wiped []ledger.Member
	for _, was := range first.Members {
		name := "operator=" + was.Name
		if _, stays := now.Member(was.Operator); !stays {
			check(n.Break(ctx, testnet.Kill, name))
			continue
		}
		check(n.Break(ctx, testnet.Wipe, name))
		check(n.Heal(ctx, name))
		wiped = append(wiped, was)
	}
	s := m.Open()
	check(s.Replica.Sync(ctx))
	for _, w := range wiped {
		check(s.Replica.Member(w).Key(ctx, s.Replica.Vault(), ledger.KeyNonce(now.CID())))
		check(s.Replica.Member(w).Accept(ctx, s.Replica.Profile.Charter))
	}
	s.Close()
	if out, err = tryChange(m, charters.Change{Renew: true}); !errors.Is(err, charters.ErrWaits) {
		t.Fatal(err)
	}
	approveChange(m, out.Request, keys[0])
	approveChange(m, out.Request, keys[1])
	if next := mustChange(m, charters.Change{Renew: true}); next.Prev != now.CID() {
		t.Errorf("charter %d", next.Number)
	}
}

// Anybody can read the successor of a request. Once that has passed, a peer without a grant shows it to
// the members, who would take no backup until the owner comes with the words.
func TestPassedRequestLetsNoStrangerFreeze(t *testing.T) {
	race.Skip(t, race.Sequential)
	t.Parallel()
	n := clienttest.NewNetwork(t, 4, 4)
	m := createOn(t, n, 0, operatorsOf(t, n)...)
	_, appoint := appointing(t, m)
	appoint.RequestOnly = true
	out, err := tryChange(m, appoint)
	if err != nil {
		t.Fatal(err)
	}
	s := m.Synced()
	k, err := s.Requests.Case(t.Context(), out.Request.Hex())
	if err != nil || k.State != ledger.StatePassed {
		t.Fatalf("%s, %v", k.State, err)
	}
	for _, member := range s.Replica.Charter().Members {
		if _, err := s.Replica.LedgerClient.Member(member.Node, ident.Signed{}).Freeze(t.Context(), s.Replica.Vault(), k.Papers.Successor); !errors.Is(err, ledger.ErrForbidden) {
			t.Errorf("%s, asked to freeze: %v", member.Name, err)
		}
	}
	s.Close()
	if err := tryBackup(m, []byte("meanwhile")); err != nil {
		t.Errorf("the vault is stopped: %v", err)
	}
	mustChange(m, charters.Change{Request: out.Request})
}
