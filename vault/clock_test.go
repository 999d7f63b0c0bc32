//go:build slow

package vault_test

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/identity"
	"holdfast/p2p/poll"
	"holdfast/testnet"
	"holdfast/vault"
	"holdfast/vault/backuprun"
	"holdfast/vault/charters"
	"holdfast/vault/clienttest"
	"holdfast/vault/devices"
	"holdfast/vault/holders"
	"holdfast/vault/news"
	"holdfast/vault/replica/lookup"
	"holdfast/vault/visit"
)

// A machine whose clock is hours or decades off makes a vault, backs up, restores and recovers
// like any other, and is told how wrong the clock is. When all certificates have expired, reading
// and recovery go on, and a backup names the operators who have to renew theirs.
func TestWrongClock(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	n, clock := clienttest.NewNetworkWithClock(t, 4)
	const year = 365 * 24 * time.Hour
	ahead := func(d time.Duration) func() time.Time { return func() time.Time { return clock.Now().Add(d) } }
	told := func(what string, st poll.Standing, want time.Duration) {
		t.Helper()
		if off := st.Clock - want; off.Abs() > time.Minute {
			t.Errorf("%s: the clock is said to be %v ahead, and is %v", what, st.Clock, want)
		}
	}
	m := clienttest.CreateWith(t, n, func(c *vault.CreateOptions) { c.Options.Now = ahead(-40 * year) })
	recover := func(what string, off time.Duration, tree string) {
		t.Helper()
		empty := clienttest.EmptyMachine(t, n)
		empty.Now = ahead(off)
		got, err := devices.Claim(t.Context(), empty.Home, devices.ClaimOptions{Kit: m.Kit, Name: "shop", Rights: ledger.Read, Device: "empty", Options: empty.Options(), Life: 30 * 24 * time.Hour})
		if err != nil {
			t.Fatalf("%s: %v", what, err)
		}
		told(what, got.Standing, off)
		told(what, empty.Restore("latest", tree), off)
	}
	var tree string
	for i, off := range []time.Duration{-40 * year, 2 * time.Hour, 0} {
		tree = makeTree(t, uint64(i))
		m.Now = ahead(off)
		if r := m.Backup(tree); r.Snapshot.Started().Sub(clock.Now()).Abs() > time.Minute {
			t.Errorf("the snapshot is said to be of %v", r.Snapshot.Started())
		}
		recover("recovery", off, tree)
	}

	clock.Jump(identity.CertificateLife + 24*time.Hour)
	recover("recovery by expired nodes", -2*time.Hour, tree)
	s := m.Open()
	if _, err := s.Begin(t.Context()); err != nil {
		t.Fatal(err)
	}
	if _, err := backuprun.Run(t.Context(), s, backuprun.Backup{Paths: []string{makeTree(t, 9)}, Program: "test"}); !errors.Is(err, holders.ErrCertificates) {
		t.Errorf("a backup while all certificates have expired: %v", err)
	}
}

// Who was a member once does not say what time it is: a machine that recovers gets a grant that
// holds by the clocks of today's members.
func TestFormerMemberTellsNoTime(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	var behind atomic.Int64
	n := clienttest.StartNetwork(t, testnet.Config{Nodes: 5, Operators: 5, Clock: func(name string) func() time.Time {
		if name == "node-1" {
			return func() time.Time { return time.Now().Add(-time.Duration(behind.Load())) }
		}
		return time.Now
	}})
	all := map[string]ident.PublicKey{}
	for _, m := range charterInForce(clienttest.CreateVault(t, n)).Members {
		all[m.Name] = m.Operator
	}
	of := func(node string) ident.PublicKey { return all[n.OperatorOf(node)] }
	m := createOn(t, n, 0, of("node-1"), of("node-2"), of("node-3"), of("node-4"))
	mustChange(m, charters.Change{Replace: map[ident.PublicKey]ident.PublicKey{of("node-1"): of("node-5")}})
	behind.Store(int64(60 * 24 * time.Hour))
	for _, away := range []string{"node-2", "node-3", "node-4"} {
		if _, err := n.Break(t.Context(), testnet.Kill, away); err != nil {
			t.Fatal(err)
		}
	}
	empty := clienttest.EmptyMachine(t, n)
	got, err := devices.Claim(t.Context(), empty.Home, devices.ClaimOptions{
		Kit: m.Kit, Name: "shop", Rights: ledger.Read, Device: "empty", Options: empty.Options(), Life: 30 * 24 * time.Hour,
	})
	if err != nil {
		t.Fatal(err)
	}
	g, err := ledger.VerifyGrant(got.Profile.Grant, got.Charter.Owner, got.Profile.Vault)
	if err != nil || g.ValidAt(time.Now()) != nil {
		t.Errorf("the new machine's grant is from %s to %s, %v", ledger.Time(g.Issued), ledger.Time(g.Expires), err)
	}
}

// A watch reaches only one member, whose clock says that a trash period is about to end. A reminder
// is sent once, so this must not call it up, on a device or without one.
func TestLoneMemberUsesUpNoReminder(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	const day = 24 * time.Hour
	var ahead atomic.Int64
	n := clienttest.StartNetwork(t, testnet.Config{Nodes: 4, Operators: 4, Clock: func(name string) func() time.Time {
		if name == "node-1" {
			return func() time.Time { return time.Now().Add(time.Duration(ahead.Load())) }
		}
		return time.Now
	}})
	m := clienttest.CreateWith(t, n, func(c *vault.CreateOptions) { c.Trash = 30 * day })
	first := m.Backup(makeTree(t, 1))
	s := m.Synced()
	if done := m.Forget(s, m.Owner(), first.ID()); len(done) != 1 {
		t.Fatalf("carried out: %+v", done)
	}
	where := lookup.Lookup{Vault: s.Replica.Vault(), Bootstrap: n.Bootstrap()[:1], Options: m.Options()}
	for _, away := range []string{"node-2", "node-3", "node-4"} {
		if _, err := n.Break(t.Context(), testnet.Kill, away); err != nil {
			t.Fatal(err)
		}
	}
	ahead.Store(int64(29 * day))
	v, err := visit.Open(t.Context(), where)
	if err != nil {
		t.Fatal(err)
	}
	defer v.Close()
	for who, look := range map[string]func(context.Context) ([]news.News, error){"a device": s.News.Look, "a guardian": v.News} {
		all, err := look(t.Context())
		has := func(kind news.NewsKind) bool {
			return slices.ContainsFunc(all, func(n news.News) bool { return n.Kind == kind && n.Open })
		}
		if !errors.Is(err, poll.ErrNetwork) || !has(news.NewsRelease) || has(news.NewsLastLook) {
			t.Errorf("%s: release %v, reminder %v, %v", who, has(news.NewsRelease), has(news.NewsLastLook), err)
		}
	}
}
