//go:build slow

package bucketvault_test

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"holdfast/bucket/tablestore"
	"holdfast/gateway/bucketvault"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/snapshot"
	"holdfast/snapshot/retention"
	"holdfast/testnet"
	"holdfast/vault"
	"holdfast/vault/backuprun"
	"holdfast/vault/buckets/commits"
	"holdfast/vault/carry"
	"holdfast/vault/carry/compact"
	"holdfast/vault/catalog"
	"holdfast/vault/charters"
	"holdfast/vault/deletion/forget"
	"holdfast/vault/devices"
	"holdfast/vault/local"
	"holdfast/vault/replica"
	"holdfast/vault/segments"
)

func (m *machine) backup(dir, text string) (r backuprun.Result) {
	m.t.Helper()
	check(m.t, os.WriteFile(filepath.Join(dir, "file"), []byte(text), 0o600))
	m.command(func(s *vault.Session) {
		must(s.Begin(m.t.Context()))(m.t)
		r = must(backuprun.Run(m.t.Context(), s, backuprun.Backup{Paths: []string{dir}}))(m.t)
	})
	return r
}

func TestCommitsAndBackupsShareALane(t *testing.T) {
	m, ctx, dir := newWorld(t, 4, nil), t.Context(), t.TempDir()
	g := m.gateway(true)
	first := m.backup(dir, "first")
	d, a := g.draft()
	one := g.offer(d)
	reads(t, g, a)
	if got := must(g.Manifest(ctx, one))(t); !bytes.Equal(got, d.Manifest) {
		t.Errorf("manifest %q, want %q", got, d.Manifest)
	}
	if _, err := g.Commit(ctx, d); !errors.Is(err, tablestore.ErrOvertaken) {
		t.Errorf("a draft that follows no commit: %v", err)
	}
	second := m.backup(dir, "second")
	next, _ := g.draft()
	next.Closed = append(next.Closed, d.Closed...) // the vault has it already
	two := g.offer(next)
	var st tablestore.Standing
	eventually(t, "a proven standing", func() bool { st = must(g.Sync(ctx))(t); return st.Proven })
	if len(st.Commits) != 2 || st.Commits[1].Entry != two || st.Commits[1].Time.IsZero() {
		t.Errorf("commits %v", st.Commits)
	}
	m.command(func(s *vault.Session) {
		head, _ := s.Replica.History.Head(s.Replica.Device())
		if set := must(segments.ReferenceSet(ctx, s.Replica, head, 0))(t); set.Count() != 3 {
			t.Errorf("the set has %d segments, want two logs and a metadata segment", set.Count())
		}
		if size := len(must(s.Replica.Body(ctx, head))(t)); size > 12<<10 {
			t.Errorf("the body has %d bytes", size)
		}
		over := commits.New(s.Replica, nil)
		defer over.Close()
		reads(t, over, a)
		seesOnlyBackups(t, s, first, second)
	})
}

func seesOnlyBackups(t *testing.T, s *vault.Session, first, second backuprun.Result) {
	ctx := t.Context()
	if all := must(s.Catalog.Snapshots(ctx, catalog.Filter{Objects: true}))(t); len(all) != 2 {
		t.Errorf("%d snapshots are listed", len(all))
	}
	if latest := must(s.Catalog.Resolve(ctx, catalog.Latest, catalog.Filter{}))(t); latest.ID() != second.ID() {
		t.Errorf("latest is %s", latest.ID())
	}
	c := must(s.Forget.Choose(ctx, forget.Forget{Policy: retention.Policy{Last: 1}, Early: true}))(t)
	if len(c.Leave) != 1 || c.Leave[0].ID() != first.ID() || len(c.Closed) > 0 {
		t.Errorf("a policy lets %d go, and cannot open %d", len(c.Leave), len(c.Closed))
	}
	if plan := must(compact.New(ctx, s, compact.LeastUnused))(t); plan.Segments > 0 || len(plan.Steps) > 0 {
		t.Errorf("compact plans %+v", plan.Gain)
	}
	if plan := must(carry.PlanRewrite(ctx, s, carry.Selection{}, must(snapshot.NewMatcher([]string{"file"}, nil))(t)))(t); plan.Unlisted != nil || len(plan.Findings) != 2 {
		t.Errorf("rewrite finds %d snapshots: %v", len(plan.Findings), plan.Unlisted)
	}
}

func TestSeatsAndReadsWithNodesGone(t *testing.T) {
	m, ctx := newWorld(t, 5, nil), t.Context()
	g, reader := m.gateway(true), m.join("reader", ledger.Read)
	same := func(seats []tablestore.Seat) bool { return slices.Equal(seats, g.seats) }
	butFirst := func(seats []tablestore.Seat) bool {
		return seats[0] != g.seats[0] && slices.Equal(seats[1:], g.seats[1:])
	}
	g.awaitSeats(same)
	whole := m.commitWhole(g)
	d, thin := g.draft(whole)
	m.harm(testnet.Kill, g.seats[0])
	g.offer(d)
	reads(t, g, thin)
	next := g.awaitSeats(butFirst)
	d, _ = (&gateway{Vault: g.Vault, t: t, seats: next, last: g.last}).draft()
	m.harm(testnet.Kill, g.seats[1])
	if kept := must(g.Seats(ctx, next))(t); !slices.Equal(kept, next) {
		t.Errorf("seats without a substitute: %v, then %v", next, kept)
	}
	if _, err := g.Commit(ctx, d); err == nil {
		t.Error("a commit without a quorum succeeds")
	}
	m.harm(testnet.Kill, next[0])
	r := reader.gateway(false)
	if st := must(r.Sync(ctx))(t); st.Proven || len(st.Commits) < 2 {
		t.Errorf("proven %v, with %d commits", st.Proven, len(st.Commits))
	}
	reads(t, r, whole)
	if _, err := bucketvault.Open(ctx, reader.config(true)); !errors.Is(err, replica.ErrNoRight) {
		t.Errorf("a read device as the writer: %v", err)
	}
}

// commitWhole commits segments until no holder of one was late.
func (m *machine) commitWhole(g *gateway) (seg segment) {
	m.t.Helper()
	eventually(m.t, "a segment with all its rows", func() (whole bool) {
		_, seg = g.commit()
		m.command(func(s *vault.Session) {
			all := must(segments.OfBuckets(m.t.Context(), s.Replica))(m.t).Segments
			whole = !slices.Contains(all[len(all)-2].Nodes, ident.PublicKey{})
		})
		return whole
	})
	return seg
}

// awaitSeats asks until the seats are as wanted: a node's state is believed for some seconds.
func (g *gateway) awaitSeats(wanted func([]tablestore.Seat) bool) []tablestore.Seat {
	g.t.Helper()
	var seats []tablestore.Seat
	eventually(g.t, "other seats", func() bool {
		seats = must(g.Seats(g.t.Context(), g.seats))(g.t)
		return wanted(seats)
	})
	return seats
}

func TestVersionOneThenUpgradeAndRotation(t *testing.T) {
	m, ctx := newWorld(t, 4, func(c *vault.CreateOptions) { c.Version = ledger.CharterV1 }), t.Context()
	if _, err := bucketvault.Open(ctx, m.config(true)); !errors.Is(err, backuprun.ErrNoBuckets) || !strings.Contains(err.Error(), "--upgrade") {
		t.Errorf("open: %v", err)
	}
	if _, err := m.tryJoin("gateway", ledger.Gateway); !errors.Is(err, devices.ErrNoGateways) {
		t.Errorf("join: %v", err)
	}
	m.command(func(s *vault.Session) {
		grant := must(local.SignGrant(m.kit.Entropy, s.Replica.Charter(), s.Replica.Profile, "office", ledger.Gateway, m.now(), 0))(t)
		if _, err := devices.Enrol(ctx, s.Replica, m.kit.Entropy.OwnerKey(), grant); !errors.Is(err, ledger.ErrKind) {
			t.Errorf("the members say: %v", err)
		}
		must(s.Charters.Change(ctx, m.kit.Entropy, charters.Change{Upgrade: true}))(t)
	})
	g := m.join("gateway", ledger.Gateway).gateway(true)
	before := must(g.Sync(ctx))(t)
	old, a := g.commit()
	m.command(func(s *vault.Session) {
		must(s.Charters.Change(ctx, m.kit.Entropy, charters.Change{Rotate: true}))(t)
	})
	after := must(g.Sync(ctx))(t)
	if after.Recipient.String() == before.Recipient.String() || len(after.Identities) != 2 {
		t.Errorf("the gateway has %d identities after a rotation", len(after.Identities))
	}
	next, b := g.commit(a)
	for _, entry := range []ident.CID{old, next} {
		must(g.Manifest(ctx, entry))(t)
	}
	reads(t, g, a)
	reads(t, g, b)
}
