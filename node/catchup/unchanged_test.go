//go:build slow

package catchup

import (
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/ledger/member"
	"holdfast/node/members"
	"holdfast/node/nodetest"
	"holdfast/p2p/ledgerrpc"
)

// held lists what a member has of a vault, of every kind that is caught up with.
func held(b *nodetest.Bench, vault ident.CID) (all []string) {
	s := b.Stores().Member
	heads, err := s.LaneHeads(vault)
	must(b.T, err)
	for _, h := range heads {
		all = append(all, fmt.Sprint("head ", h.Entry))
	}
	released, err := s.Released(vault, 1, member.MaxReleased)
	must(b.T, err)
	for _, r := range released {
		about, err := ledger.ReadReleaseCertificate(r.Cert)
		must(b.T, err)
		all = append(all, fmt.Sprint("release ", about.CID(), len(r.Undo) > 0))
	}
	cases, err := s.Cases(vault, ident.CID{}, 0)
	must(b.T, err)
	for _, p := range cases {
		c, err := ledger.ParseCase(p)
		must(b.T, err)
		all = append(all, fmt.Sprint("case ", c.Request.CID(), len(c.Approvals), len(c.Vetoes)))
	}
	confirmations, err := s.Confirmations(vault)
	must(b.T, err)
	drills, err := s.Drills(vault)
	must(b.T, err)
	for _, signed := range append(confirmations, drills...) {
		all = append(all, fmt.Sprint("report ", signed.CID()))
	}
	slices.Sort(all)
	return all
}

func (m *mesh) wantSame(when string, as *nodetest.Bench, v *meshVault) {
	m.t.Helper()
	if got, want := held(m.me, v.ID()), held(as, v.ID()); !slices.Equal(got, want) {
		m.t.Errorf("%s the member has\n%v\nwant\n%v", when, got, want)
	}
}

func TestIdleCatchUpIsOneExchange(t *testing.T) {
	t.Parallel()
	var idle []int64
	for _, vaults := range []int{1, 6} {
		m := newMesh(t, vaults, 0)
		for _, v := range m.vaults {
			m.commit(m.benches, v, "one")
		}
		first := m.round()
		m.wantIdle("at first")
		idle = append(idle, m.round().bytes)
		t.Logf("%d vaults: %d bytes in the first round, %d in an idle one", vaults, first.bytes, idle[len(idle)-1])
		for range 3 * time.Hour / pullEvery {
			m.round()
		}
		if _, informed := m.puller.Informed(m.me.Stores(), m.vaults[0].ID()); !informed {
			t.Error("after three idle hours the member may not repair")
		}
	}
	if idle[0] != idle[1] || idle[0] > 3*64 {
		t.Errorf("idle rounds take %v bytes", idle)
	}
}

// A summary counts as a member that has told all its moves. This node's own does not.
func TestOwnSummaryIsNoContact(t *testing.T) {
	t.Parallel()
	m := newMesh(t, 1, 0)
	informed := func() bool {
		m.round()
		m.round()
		_, informed := m.puller.Informed(m.me.Stores(), m.vaults[0].ID())
		return informed
	}
	m.hosts[0].Unplug()
	m.hosts[1].Unplug()
	if informed() {
		t.Error("two of four members are a quorum")
	}
	m.hosts[1].Plug()
	if !informed() {
		t.Error("three of four members are no quorum")
	}
	m.hosts[1].Unplug()
	m.hosts[2].Unplug()
	if informed() {
		t.Error("a member that is cut off may repair")
	}
}

// Whatever one member alone has got arrives with the next round, and no other vault is asked about.
func TestEveryChangeShowsInTheSummary(t *testing.T) {
	t.Parallel()
	m := newMesh(t, 2, 0)
	ctx, v, one, there := t.Context(), m.vaults[0], m.benches[:1], m.benches[0]
	doomed, spared := m.commit(m.benches, v, "doomed"), m.commit(m.benches, v, "spared")
	var request, release ident.CID
	opine := func(guardian int, stance ledger.Stance, request ident.CID) {
		must(t, there.Ledgers.Opine(ctx, v.ID(), stance, v.Opinion(ledgertest.GuardianKey(guardian), stance, request)))
	}
	drill := func(number int64) {
		report, err := ledger.SignDrillReport(v.lane.Key, ledger.DrillReport{Vault: v.ID(), Number: number})
		must(t, err)
		must(t, there.Ledgers.KeepDrill(ctx, v.ID(), report))
	}
	m.wantIdle("at first")
	for _, change := range []struct {
		name string
		make func()
	}{
		{"a commit", func() { m.commit(one, v, "new") }},
		{"a hold", func() {
			m.adopt(one, v, v.lane, v.lane.Hold(ledger.Hold{Targets: []ident.CID{spared.Entry.CID()}, Until: ledger.Millis(ledgertest.Start().AddDate(1, 0, 0))}))
		}},
		{"a revocation", func() { m.adopt(one, v, v.owner, v.owner.Revoke(ledgertest.Key("other").Public())) }},
		{"a request", func() { request = m.request(one, v, spared) }},
		{"an approval", func() { opine(0, ledger.Approve, request) }},
		{"a veto", func() { opine(1, ledger.Veto, request) }},
		{"a release", func() { release = m.release(one, v, doomed) }},
		{"a veto after its release", func() { opine(1, ledger.Veto, m.request(one, v, doomed)) }},
		{"an undo", func() {
			cert, _, err := ledger.NewUndoCertificate(release, v.Undone(release, v.Charter.Quorum()), v.Charter)
			must(t, err)
			must(t, there.Ledgers.Undone(ctx, v.ID(), cert))
		}},
		{"a confirmation", func() {
			must(t, there.Ledgers.Confirm(ctx, v.ID(), v.Confirmation(ledgertest.GuardianKey(0), ledgertest.Start())))
		}},
		{"a drill report", func() { drill(1) }},
		{"a newer drill report", func() { drill(2) }},
	} {
		change.make()
		if c := m.round(); c.vaults != 1 || c.asked[ledgerrpc.Heads] != 1 || c.asked[ledgerrpc.Cases] > 1 { // a release may ask for its own
			t.Errorf("after %s a round asks about %d vaults for %v", change.name, c.vaults, c.asked)
		}
		m.wantSame("after "+change.name, there, v)
		m.wantIdle("after " + change.name)
	}
}

func TestMoveShowsInTheSummary(t *testing.T) {
	t.Parallel()
	c := newCouple(t)
	step := c.Lane.Snapshot("one", 1)
	c.Adopt(c.There, c.Lane, step)
	before, err := c.There.Stores().Member.Summary(c.There.Vault.ID())
	must(t, err)
	c.tell(c.There, c.MoveOf(step, 5, 0), 3)
	if after, err := c.There.Stores().Member.Summary(c.There.Vault.ID()); err != nil || after.State == before.State {
		t.Errorf("the summary is the same after a move: %v", err)
	}
}

// What a member had to refuse is asked for again, although no summary changes.
func TestRefusedIsAskedForAgain(t *testing.T) {
	t.Parallel()
	for name, give := range map[string]func(m *mesh, v *meshVault){
		"request": func(m *mesh, v *meshVault) {
			r := v.DraftRequest(ledger.RequestRelease, m.commit(m.benches, v, "one").Entry.CID())
			r.By, r.Clock = v.Owner.Public(), ledger.Millis(m.benches[0].Clock.Now())
			request, err := ledger.SignRequest(v.Owner, r)
			must(m.t, err)
			must(m.t, m.benches[0].Ledgers.Request(m.t.Context(), v.ID(), request, ident.Signed{}))
		},
		"confirmation": func(m *mesh, v *meshVault) {
			must(m.t, m.benches[0].Ledgers.Confirm(m.t.Context(), v.ID(), v.Confirmation(ledgertest.GuardianKey(0), m.benches[0].Clock.Now())))
		},
	} {
		m := newMesh(t, 1, 0)
		v := m.vaults[0]
		m.benches[0].Clock.Advance(2 * time.Hour)
		give(m, v)
		for range 3 {
			m.round()
		}
		if slices.Equal(held(m.me, v.ID()), held(m.benches[0], v.ID())) {
			t.Fatalf("the %s from the future is taken", name)
		}
		m.me.Clock.Advance(2 * time.Hour)
		m.round()
		m.wantSame("once the "+name+" is due", m.benches[0], v)
		m.wantIdle("after the " + name)
	}
}

func TestLaneWithoutSpaceIsAskedForAgain(t *testing.T) {
	t.Parallel()
	m := newMesh(t, 1, 0)
	v := m.vaults[0]
	m.commit(m.others(), v, "one")
	m.puller.Own = fullKeeper{m.me.Ledgers, v.lane.Key.Public()}
	m.round()
	m.round()
	m.puller.Own = m.me.Ledgers
	m.round()
	m.wantSame("with space", m.benches[0], v)
}

// A member of an earlier release, or one that is down, is asked about every vault. The others are not.
func TestCatchUpWithoutASummary(t *testing.T) {
	t.Parallel()
	m := newMesh(t, 2, 1)
	v := m.vaults[1]
	m.hosts[1].Unplug()
	m.round()
	m.release(m.benches[:1], v, m.commit(m.benches[:1], v, "at the old one"))
	m.request(m.benches[:1], v, m.commit(m.benches[:1], v, "another"))
	m.round()
	m.wantSame("from an old member", m.benches[0], v)
	m.round()
	if c := m.round(); c.asked[ledgerrpc.Heads] != len(m.vaults) {
		t.Errorf("an idle round asks for %v", c.asked)
	}
	m.commit(m.benches[1:2], m.vaults[0], "at the one that was down")
	m.hosts[1].Plug()
	m.round()
	m.wantSame("from a member that was down", m.benches[1], m.vaults[0])
}

// frozenSummaries is a member that says for ever that nothing has changed.
type frozenSummaries struct{}

func (frozenSummaries) Summaries(_ context.Context, known ledger.Summaries) (ledger.Summaries, error) {
	return known, nil
}

func TestFalseSummaryHidesNothingThatOthersHave(t *testing.T) {
	t.Parallel()
	m := newMesh(t, 1, 0)
	m.wantIdle("at first")
	honest := m.puller.Summaries.At
	m.puller.Summaries.At = func(node ident.PublicKey) members.Summarizer {
		if node == m.benches[2].Me.Node.Public() {
			return honest(node)
		}
		return frozenSummaries{}
	}
	m.commit(m.others(), m.vaults[0], "one")
	m.round()
	m.wantSame("with one honest member", m.benches[2], m.vaults[0])
}

// Old vote keys go when a quorum has the new charter, even if its members get it in different rounds.
func TestKeysAreDroppedAcrossRounds(t *testing.T) {
	t.Parallel()
	m := newMesh(t, 1, 0)
	v := m.vaults[0]
	m.wantIdle("at first")
	link := v.Succeed(v.owner, v.Next(nil), false, v.lane)
	for i, b := range m.others() {
		must(t, b.Stores().Member.Adopt(v.ID(), ident.PublicKey{}, link))
		for range 3 {
			m.round()
		}
		if dropped := m.puller.caughtUp[v.ID()].keysDropped; dropped != (i > 0) {
			t.Errorf("with %d others under the new charter, dropped is %v", i+1, dropped)
		}
	}
	m.wantIdle("under the new charter")
}

func TestOneLaggingVaultHurriesNoOther(t *testing.T) {
	t.Parallel()
	m := newMesh(t, 3, 0)
	v := m.vaults[1]
	m.me.Ledgers.OnBehindIn = m.puller.HurryVault
	m.measure(m.puller.tick)
	m.commit(m.others(), v, "one")
	second := v.lane.Snapshot("two", 1)
	if _, err := m.me.Ledgers.Propose(t.Context(), v.ID(), second.Proposal, second.Signed, second.Body); err == nil {
		t.Fatal("the member is not behind")
	}
	due := m.puller.due
	m.wait(pullSoonest)
	if c := m.measure(m.puller.tick); c.vaults != 1 || c.asked[ledgerrpc.Summaries] > 0 {
		t.Errorf("it asks about %d vaults for %v", c.vaults, c.asked)
	}
	m.wantSame("after the hurry", m.benches[0], v)
	if m.puller.due != due {
		t.Error("the hurry has moved the run through all vaults")
	}
}

// Nodes that start together do not find each other at once. One that stays away is not asked more often for ever.
func TestEarlyRunsAfterAStart(t *testing.T) {
	t.Parallel()
	m := newMesh(t, 1, 0)
	m.hosts[0].Unplug()
	var pauses []time.Duration
	for range 8 {
		m.measure(m.puller.tick)
		pauses = append(pauses, m.puller.due.Sub(m.me.Clock.Now()))
		m.wait(pauses[len(pauses)-1])
	}
	if pauses[0] != pullRetry || pauses[1] != 2*pullRetry || pauses[6] < pullEvery || pauses[7] < pullEvery {
		t.Errorf("pauses %v", pauses)
	}
}

func TestCatchUpCostsTheSameWithAnyPast(t *testing.T) {
	t.Parallel()
	m := newMesh(t, 1, 0)
	v, finished, verified := m.vaults[0], 0, 0
	costs := func(past int) (afterRelease, afterRestart cost) {
		for ; finished < past; finished++ {
			m.release(m.benches, v, m.commit(m.benches, v, fmt.Sprint(finished)))
		}
		m.round()
		m.wantIdle("after the past")
		m.release(m.benches, v, m.commit(m.benches, v, fmt.Sprint("one more after ", past)))
		afterRelease = m.round()
		m.restart()
		return afterRelease, m.round()
	}
	same := func(when string, a, b cost) {
		t.Logf("%s: %d bytes, then %d: %v", when, a.bytes, b.bytes, b.asked)
		if !maps.Equal(a.asked, b.asked) || b.bytes > a.bytes*21/20 || b.asked[ledgerrpc.Cases] > 0 {
			t.Errorf("%s a round costs %v with a short past, and %v with a long one", when, a, b)
		}
	}
	release, restart := costs(2)
	m.me.Ledgers.OnRelease = func(ident.CID) { verified++ }
	laterRelease, laterRestart := costs(12)
	same("after a release", release, laterRelease)
	same("after a restart", restart, laterRestart)
	if verified != 10+1 {
		t.Errorf("11 releases that the member was given were verified %d times", verified)
	}
}

// A bookmark is no use where the other member's database is another one by now.
func TestBookmarksThatDoNotFit(t *testing.T) {
	t.Parallel()
	m := newMesh(t, 1, 0)
	v, there := m.vaults[0], m.benches[0]
	m.release(m.benches[:1], v, m.commit(m.benches, v, "one"))
	m.request(m.benches[:1], v, m.commit(m.benches, v, "two"))
	m.wait(time.Minute)
	m.release(m.benches[:1], v, m.commit(m.benches, v, "three"))
	summary, err := there.Stores().Member.Summary(v.ID())
	must(t, err)
	for order, number := range map[member.Order]int64{member.OfReleases: summary.Released, member.OfAmendments: 3} {
		must(t, m.me.Stores().Member.SetBookmark(v.ID(), order, there.Me.Operator.Public(), ledger.Bookmark{Number: number, Tag: [8]byte{1}}))
	}
	m.round()
	m.wantSame("with false bookmarks", there, v)
}

// A release that waits in memory is shown again after a restart.
func TestRestartLosesNoRefusedRelease(t *testing.T) {
	t.Parallel()
	m := newMesh(t, 1, 0)
	v := m.vaults[0]
	m.release(m.others(), v, m.commit(m.others(), v, "one"))
	m.puller.Own = fullKeeper{m.me.Ledgers, v.lane.Key.Public()}
	m.round()
	if !m.puller.refused.has(v.ID()) {
		t.Fatal("the release does not wait")
	}
	m.restart()
	m.round()
	m.wantSame("after the restart", m.benches[0], v)
}

// noCases is a member whose list of cases no longer reaches back to a request.
type noCases struct{ Peer }

func (p noCases) Cases(ctx context.Context, vault, after ident.CID) ([][]byte, error) {
	if !after.Defined() {
		return nil, nil
	}
	return p.Peer.Cases(ctx, vault, after)
}

func TestOldReleaseBringsItsRequest(t *testing.T) {
	t.Parallel()
	m := newMesh(t, 1, 0)
	v, at := m.vaults[0], m.puller.At
	m.puller.At = func(node ident.PublicKey) Peer { return noCases{at(node)} }
	m.release(m.others(), v, m.commit(m.benches, v, "one"))
	m.round()
	m.wantSame("without the list", m.benches[0], v)
}

func TestDamagedReleaseIsFetchedAgain(t *testing.T) {
	t.Parallel()
	m := newMesh(t, 1, 0)
	v := m.vaults[0]
	m.me.Ledgers.OnDamaged = m.puller.Damaged
	release := m.release(m.benches, v, m.commit(m.benches, v, "one"))
	m.wantIdle("at first")
	must(t, filepath.WalkDir(m.me.Dir(), func(path string, _ os.DirEntry, err error) error {
		if err == nil && strings.Contains(filepath.Base(path), release.Hex()) {
			err = os.WriteFile(path, []byte("rot"), 0o600)
		}
		return err
	}))
	if _, err := m.me.Ledgers.Released(t.Context(), v.ID(), 1, 1); err == nil {
		t.Fatal("the release is not damaged")
	}
	m.round()
	m.wantSame("after the repair", m.benches[0], v)
}

func TestSummariesAreOnlyForNodesThatShareTheVault(t *testing.T) {
	t.Parallel()
	m := newMesh(t, 1, 0)
	first, holder := m.vaults[0], ledgertest.NewMember("holder")
	m.add(first.Change("with a holder", func(c *ledger.Charter) { c.Admitted = []ident.PublicKey{holder.Operator.Public()} }))
	v := m.vaults[1]
	want := func(who string, node ident.PublicKey, vaults int) {
		t.Helper()
		if list, err := m.benches[0].Ledgers.SharedWith(t.Context(), node); err != nil || list.Len() != vaults {
			t.Errorf("%s is told of %d vaults, want %d: %v", who, list.Len(), vaults, err)
		}
	}
	want("an admitted node without shards", holder.Node.Public(), 0)
	c := v.lane.Commit("one", 1)
	c.Holders = append(slices.Clone(c.Holders[1:]), holder)
	c.Promise(v.lane)
	m.adopt(m.benches, v, v.lane, v.lane.Finish(c))
	want("a holder", holder.Node.Public(), 1)
	want("a holder's operator", holder.Operator.Public(), 0)
	want("a member", m.me.Me.Node.Public(), 2)
	want("a stranger", ledgertest.Key("stranger").Public(), 0)
}

func TestIdleHolderAsksForNoRevocations(t *testing.T) {
	t.Parallel()
	m := newMesh(t, 2, 0)
	for _, v := range m.vaults {
		m.me.Vault = v.Vault
		m.me.MustPut(m.me.Session(), nodetest.Segment(t, 10_000, 1), 0)
	}
	me := m.me.Me.Node.Public()
	charters := &members.Charters{Volume: m.me.Volume, Witnesses: members.Router{Own: me, Ledgers: m.me.Ledgers, Client: m.client}, Log: m.me.Log}
	r := NewRevocations(RevocationsConfig{Volume: m.me.Volume, Charters: charters, Node: me, At: m.puller.At, Log: m.me.Log, Summaries: m.puller.Summaries})
	m.measure(r.runOnce)
	v := m.vaults[0]
	m.commit(m.benches, v, "a backup")
	if c := m.measure(r.runOnce); !maps.Equal(c.asked, map[ledgerrpc.Verb]int{ledgerrpc.Summaries: 3}) {
		t.Errorf("an idle round asks for %v", c.asked)
	}
	must(t, m.benches[0].Stores().Member.Adopt(v.ID(), ident.PublicKey{}, v.Succeed(v.owner, v.Next(nil), false, v.lane)))
	m.adopt(m.benches[:1], v, v.owner, v.owner.Revoke(v.lane.Key.Public()))
	if c := m.measure(r.runOnce); c.vaults != 1 || !m.me.Stores().Book.Revoked(v.ID(), v.lane.Key.Public()) {
		t.Errorf("after asking about %d vaults for %v the device is not revoked", c.vaults, c.asked)
	}
}
