//go:build slow

package catchup

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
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

// couple is a pair whose member that was away catches up with the other.
type couple struct {
	*nodetest.MemberPair
	puller *Puller
	peer   Peer // what the other pulls from
	asked  int  // times that it was asked for a body
	unread unreadLog
}

func newCouple(t *testing.T) *couple { return coupleOf(nodetest.NewMemberPair(t)) }

func newCoupleOf(t *testing.T, v *ledgertest.Vault) *couple {
	return coupleOf(nodetest.NewMemberPairOf(t, v))
}

func coupleOf(p *nodetest.MemberPair) *couple {
	c := &couple{MemberPair: p}
	c.peer = countingPeer{c.There.Ledgers, &c.asked}
	c.puller = NewPuller(PullerConfig{
		Volume: c.Away.Volume, Own: c.Away.Ledgers, Takeover: c.Away.Takeover, Unread: &c.unread, Lost: &members.LostVotes{},
		Node: c.Away.Me.Node.Public(), Now: c.Away.Clock.Now, Log: c.Away.Log,
		At: func(node ident.PublicKey) Peer {
			if node == c.There.Me.Node.Public() {
				return c.peer
			}
			return deafPeer{}
		},
	})
	return c
}

// heads are where the lanes stand with a member.
func (c *couple) heads(b *nodetest.Bench) []ledger.LaneHead {
	c.T.Helper()
	heads, err := b.Stores().Member.LaneHeads(b.Vault.ID())
	must(c.T, err)
	slices.SortFunc(heads, func(a, b ledger.LaneHead) int { return a.Lane.Compare(b.Lane) })
	return heads
}

// wantEqual checks that both members have the same lanes, releases and requests.
func (c *couple) wantEqual() {
	c.T.Helper()
	if a, b := c.heads(c.There), c.heads(c.Away); !slices.EqualFunc(a, b, func(x, y ledger.LaneHead) bool {
		return x.Lane == y.Lane && x.Height == y.Height && x.Entry == y.Entry
	}) {
		c.T.Errorf("heads %+v; want %+v", b, a)
	}
	if a, b := c.requests(c.There), c.requests(c.Away); !slices.Equal(a, b) {
		c.T.Errorf("requests %v; want %v", b, a)
	}
}

func (c *couple) requests(b *nodetest.Bench) (names []string) {
	c.T.Helper()
	cases, err := b.Ledgers.Cases(c.T.Context(), b.Vault.ID(), ident.CID{})
	must(c.T, err)
	for _, p := range cases {
		parsed, err := ledger.ParseCase(p)
		must(c.T, err)
		names = append(names, fmt.Sprint(parsed.Request.CID(), len(parsed.Approvals), len(parsed.Vetoes), parsed.Releases, parsed.Undone))
	}
	slices.Sort(names)
	return names
}

// countingPeer counts what it is asked for.
type countingPeer struct {
	Peer
	bodies *int
}

func (p countingPeer) Body(ctx context.Context, vault, body ident.CID) ([]byte, error) {
	*p.bodies++
	return p.Peer.Body(ctx, vault, body)
}

// deafPeer is a member that does not answer, or only with a refusal.
type deafPeer struct{ refusal error }

func (p deafPeer) err() error { return cmp.Or(p.refusal, nodetest.ErrNoAnswer) }

func (p deafPeer) Heads(context.Context, ident.CID, [16]byte) (ident.Signed, error) {
	return ident.Signed{}, p.err()
}

func (p deafPeer) Links(context.Context, ident.CID, ident.PublicKey, int64, int) ([][]byte, error) {
	return nil, p.err()
}

func (p deafPeer) Body(context.Context, ident.CID, ident.CID) ([]byte, error) {
	return nil, p.err()
}

func (p deafPeer) Released(context.Context, ident.CID, int64, int) ([][]byte, error) {
	return nil, p.err()
}

func (p deafPeer) Cases(context.Context, ident.CID, ident.CID) ([][]byte, error) {
	return nil, p.err()
}

func (p deafPeer) Undo(context.Context, ident.CID, ident.Signed) (ident.Signed, error) {
	return ident.Signed{}, p.err()
}

func (p deafPeer) Standing(context.Context, ident.CID, [16]byte, []ident.CID) (ident.Signed, error) {
	return ident.Signed{}, p.err()
}

func (p deafPeer) Confirmations(context.Context, ident.CID) ([]ident.Signed, error) {
	return nil, p.err()
}

func (p deafPeer) Drills(context.Context, ident.CID) ([]ident.Signed, error) {
	return nil, p.err()
}

func (p deafPeer) Moves(context.Context, ident.CID, ledger.MovesCursor) ([]ledgerrpc.Placement, ledger.MovesCursor, error) {
	return nil, ledger.MovesCursor{}, p.err()
}

func (p deafPeer) Placements(context.Context, ident.CID, []ident.CID) ([]ledgerrpc.Placement, error) {
	return nil, p.err()
}

// A member that was away comes to the same lanes, and takes nothing twice.
func TestCatchUp(t *testing.T) {
	t.Parallel()
	c := newCouple(t)
	const commits = 7
	for i := range commits {
		c.Adopt(c.There, c.Lane, c.Lane.Snapshot(fmt.Sprint(i), 2))
	}
	must(t, c.puller.runOnce(t.Context()))
	c.wantEqual()
	if c.asked != commits+1 {
		t.Errorf("%d bodies were asked for", c.asked)
	}
	must(t, c.puller.runOnce(t.Context()))
	if c.asked != commits+1 {
		t.Errorf("%d bodies were asked for in the end", c.asked)
	}
	// A little more: only that.
	c.Adopt(c.There, c.Lane, c.Lane.Snapshot("more", 1))
	must(t, c.puller.runOnce(t.Context()))
	c.wantEqual()
	if c.asked != commits+2 {
		t.Errorf("%d bodies were asked for after one more commit", c.asked)
	}
}

// narrowPeer is behind a line on which a body takes two minutes.
type narrowPeer struct{ Peer }

func (p narrowPeer) Body(ctx context.Context, vault, body ident.CID) ([]byte, error) {
	if end, _ := ctx.Deadline(); time.Until(end) < 2*time.Minute {
		return nil, context.DeadlineExceeded
	}
	return p.Peer.Body(ctx, vault, body)
}

func TestCatchUpOnASlowLine(t *testing.T) {
	t.Parallel()
	c := newCouple(t)
	c.Adopt(c.There, c.Lane, c.Lane.Snapshot("large", 1))
	c.peer = narrowPeer{c.peer}
	must(t, c.puller.runOnce(t.Context()))
	c.wantEqual()
}

// fullKeeper has no space for one lane.
type fullKeeper struct {
	keeper
	lane ident.PublicKey
}

func (k fullKeeper) Adopt(ctx context.Context, vault ident.CID, link, body []byte) error {
	if e, _, err := entryOf(link); err != nil || e.Lane == k.lane {
		return member.ErrFull
	}
	return k.keeper.Adopt(ctx, vault, link, body)
}

// A device that has used up its share keeps no other device's entries from a member.
func TestFullLaneHoldsUpNoOther(t *testing.T) {
	t.Parallel()
	c := newCouple(t)
	device, cred := c.There.Device("other", ledger.Append)
	c.Adopt(c.There, c.Owner, c.Owner.Enrol(cred.Grant))
	lanes := []*ledgertest.Lane{c.Lane, c.There.Vault.Lane(device)}
	slices.SortFunc(lanes, func(a, b *ledgertest.Lane) int { return a.Key.Public().Compare(b.Key.Public()) })
	for i, l := range lanes {
		c.Adopt(c.There, l, l.Snapshot(fmt.Sprint(i), 1))
	}
	c.puller.Own = fullKeeper{c.puller.Own, lanes[0].Key.Public()}
	must(t, c.puller.runOnce(t.Context()))
	if !slices.ContainsFunc(c.heads(c.Away), func(h ledger.LaneHead) bool { return h.Lane == lanes[1].Key.Public() && h.Height == 1 }) {
		t.Error("the second lane is missing")
	}
}

// What finds no space comes again from every member in every run. It must not use up the run, whose
// later steps bring releases and vetoes.
func TestFullLaneUsesUpNoRun(t *testing.T) {
	t.Parallel()
	c := newCouple(t)
	c.Adopt(c.There, c.Lane, c.Lane.Snapshot("one", 1))
	c.puller.Own = fullKeeper{c.puller.Own, c.Lane.Key.Public()}
	must(t, c.puller.runOnce(t.Context()))
	charter := c.There.Vault.Charter
	run := &vaultPull{Puller: c.puller, vault: charter.ID(), left: 1, silent: map[ident.PublicKey]bool{}, took: map[ident.PublicKey]time.Duration{}}
	run.fromAll(t.Context(), charter, func(ctx context.Context, m ledger.Member) error { return run.lanes(ctx, charter, m) })
	if len(run.heads) == 0 || run.left != 1 {
		t.Errorf("after %d members, %d entries are left", len(run.heads), run.left)
	}
}

// Shards of entries that were pulled are certified in the book.
func TestCatchUpMarksShards(t *testing.T) {
	t.Parallel()
	c := newCouple(t)
	step := c.Lane.Snapshot("one", 1)
	effect, err := ledger.ReadEffect(c.There.Vault.Charter, step.Entry, step.Body)
	must(t, err)
	k := c.Away.Key(effect.Segments[0].CID)
	must(t, c.Away.Stores().Book.Arrived(k, nodetest.DeviceA, nodetest.Nonce, 1, nil))
	c.Adopt(c.There, c.Lane, step)
	must(t, c.puller.runOnce(t.Context()))
	if r, _ := c.Away.Record(k); !r.Certified {
		t.Error("it is provisional")
	}
}

// Requests, releases and their undoing come over too.
func TestCatchUpWithReleases(t *testing.T) {
	t.Parallel()
	c := newCouple(t)
	step := c.Lane.Snapshot("one", 1)
	effect, err := ledger.ReadEffect(c.There.Vault.Charter, step.Entry, step.Body)
	must(t, err)
	c.Adopt(c.There, c.Lane, step)
	v, ctx := c.There.Vault, t.Context()
	request, err := ledger.SignRequest(v.Owner, ledger.Request{
		Vault: v.ID(), Charter: v.ID(), Kind: ledger.RequestRelease, Targets: []ident.CID{step.Entry.CID()},
		By: v.Owner.Public(), Clock: ledger.Millis(c.There.Clock.Now()),
	})
	must(t, err)
	must(t, c.There.Ledgers.Request(ctx, v.ID(), request, ident.Signed{}))
	must(t, c.puller.runOnce(ctx))
	c.wantEqual()

	court := c.There.Quorum()
	release := court.ReleaseOf(request.CID(), effect.Segments[0].CID)
	certified, err := ledger.ParseReleased(court.Serves[0])
	must(t, err)
	must(t, c.There.Ledgers.Release(ctx, v.ID(), certified.Cert))
	must(t, c.puller.runOnce(ctx))
	c.wantStanding(release, rCertified)

	court.Undo(release)
	undone, err := ledger.ParseReleased(court.Serves[1])
	must(t, err)
	must(t, c.There.Ledgers.Undone(ctx, v.ID(), undone.Undo))
	must(t, c.puller.runOnce(ctx))
	c.wantStanding(release, rUndone)
	if c.Away.Releases == 0 {
		t.Error("the holder's loop was not told")
	}
}

func (c *couple) wantStanding(r ledger.Release, want ledger.ReleaseState) {
	c.T.Helper()
	if got := c.standing(r); got != want {
		c.T.Errorf("state %v; want %v", got, want)
	}
}

// standing is what the member that was away knows of a release.
func (c *couple) standing(r ledger.Release) ledger.ReleaseState {
	c.T.Helper()
	b := c.Away
	signed, err := b.Ledgers.Standing(c.T.Context(), r.Vault, nodetest.Nonce, []ident.CID{r.CID()})
	must(c.T, err)
	m, _ := b.Vault.Charter.MemberByNode(b.Me.Node.Public())
	a, err := ledger.VerifyStanding(signed, b.Vault.Charter, m, nodetest.Nonce, []ident.CID{r.CID()})
	must(c.T, err)
	return a.States[0].State
}

// lyingPeer sends something else than what is there.
type lyingPeer struct {
	Peer
	links func([][]byte) [][]byte
	body  func([]byte) []byte
}

func (p lyingPeer) Links(ctx context.Context, vault ident.CID, lane ident.PublicKey, from int64, limit int) ([][]byte, error) {
	l, err := p.Peer.Links(ctx, vault, lane, from, limit)
	if p.links != nil && len(l) > 0 {
		l = p.links(l)
	}
	return l, err
}

func (p lyingPeer) Body(ctx context.Context, vault, body ident.CID) ([]byte, error) {
	b, err := p.Peer.Body(ctx, vault, body)
	if p.body != nil {
		b = p.body(b)
	}
	return b, err
}

// Whatever a member sends, nothing is taken that does not prove itself, the run ends,
// and an honest answer heals everything.
func TestCatchUpWithALiar(t *testing.T) {
	t.Parallel()
	for name, lie := range map[string]lyingPeer{
		"no links":            {links: func([][]byte) [][]byte { return [][]byte{{0xa0}} }},
		"links out of order":  {links: func(l [][]byte) [][]byte { slices.Reverse(l); return l }},
		"one link for ever":   {links: func(l [][]byte) [][]byte { return l[:1] }},
		"no certificates":     {links: func(l [][]byte) [][]byte { return stripped(t, l) }},
		"bodies of others":    {body: func(b []byte) []byte { return append(bytes.Clone(b), 0) }},
		"bodies that are not": {body: func([]byte) []byte { return nil }},
	} {
		c := newCouple(t)
		for i := range 4 {
			c.Adopt(c.There, c.Lane, c.Lane.Snapshot(fmt.Sprint(i), 1))
		}
		honest := c.peer
		lie.Peer = honest
		c.peer = lie
		must(t, c.puller.runOnce(t.Context()))
		for _, h := range c.heads(c.Away) {
			if h.Height > 4 || name != "one link for ever" && h.Height > 1 {
				t.Errorf("%s: height %d", name, h.Height)
			}
		}
		c.peer = honest
		must(t, c.puller.runOnce(t.Context()))
		c.wantEqual()
	}
}

// repeatingPeer is a member that sends one link, whatever it is asked for.
type repeatingPeer struct {
	deafPeer
	link   []byte
	honest Peer // has the body
	asked  *int
	end    func()
}

func (p repeatingPeer) Links(ctx context.Context, _ ident.CID, _ ident.PublicKey, _ int64, _ int) ([][]byte, error) {
	if *p.asked++; *p.asked > 100 {
		p.end()
	}
	return [][]byte{p.link}, ctx.Err()
}

func (p repeatingPeer) Body(ctx context.Context, vault, body ident.CID) ([]byte, error) {
	return p.honest.Body(ctx, vault, body)
}

// A member that sends for ever what is here already keeps none of the others from being
// asked.
func TestCatchUpPastARepeater(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"first entry", "head"} {
		c := newCouple(t)
		v := c.There.Vault
		_, cred := c.There.Device("another device", ledger.Full)
		c.Adopt(c.There, c.Owner, c.Owner.Enrol(cred.Grant))
		must(t, c.puller.runOnce(t.Context()))
		links, err := c.There.Ledgers.Links(t.Context(), v.ID(), v.Owner.Public(), 1, 2)
		must(t, err)
		if len(links) != 2 || v.Charter.Members[0].Node == c.There.Me.Node.Public() {
			t.Fatalf("%d links; the honest member must not be asked first", len(links))
		}
		asked := 0
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		liar := repeatingPeer{link: links[0], honest: c.There.Ledgers, asked: &asked, end: cancel}
		if name == "head" {
			liar.link = links[1]
		}
		c.puller.At = func(node ident.PublicKey) Peer {
			if node == c.There.Me.Node.Public() {
				return c.peer
			}
			return liar
		}
		c.Adopt(c.There, c.Lane, c.Lane.Snapshot("news", 1))
		if err := c.puller.runOnce(ctx); err != nil {
			t.Errorf("%s: %d questions to those who repeat themselves: %v", name, asked, err)
			continue
		}
		c.wantEqual()
	}
}

// stripped takes the certificates off links.
func stripped(t *testing.T, links [][]byte) (out [][]byte) {
	for _, p := range links {
		l, err := ledger.ParseLink(p)
		must(t, err)
		l.Cert = nil
		p, err := l.Encode()
		must(t, err)
		out = append(out, p)
	}
	return out
}

// A run is bounded; the next one, which begins soon, goes on.
func TestCatchUpInParts(t *testing.T) {
	t.Parallel()
	c := newCouple(t)
	for i := range 5 {
		c.Adopt(c.There, c.Lane, c.Lane.Snapshot(fmt.Sprint(i), 1))
	}
	trip := &vaultPull{Puller: c.puller, vault: c.Away.Vault.ID(), left: 3, silent: map[ident.PublicKey]bool{}}
	m, _ := c.Away.Vault.Charter.MemberByNode(c.There.Me.Node.Public())
	for _, l := range []ident.PublicKey{c.Owner.Key.Public(), c.Lane.Key.Public()} {
		must(t, trip.lane(t.Context(), m, l))
	}
	if trip.left != 0 || c.asked != 3 {
		t.Errorf("%d left, %d bodies", trip.left, c.asked)
	}
	must(t, c.puller.runOnce(t.Context()))
	c.wantEqual()
}

// It runs at once, then after an interval, and sooner when this member was shown what
// it cannot follow.
func TestWhenToCatchUp(t *testing.T) {
	t.Parallel()
	c := newCouple(t)
	u, clock := c.puller, c.Away.Clock
	runs := func() bool {
		t.Helper()
		before := u.ended
		must(t, u.tick(t.Context()))
		return u.ended != before
	}
	if !runs() || runs() {
		t.Error("it does not run once at first")
	}
	if rest := u.untilDue(); rest <= 0 || !clock.Now().Add(rest).Equal(u.due) {
		t.Errorf("it rests for %v", rest)
	}
	clock.Advance(pullEvery + pullJitter)
	if !runs() {
		t.Error("it does not run after its interval")
	}
	u.Hurry()
	clock.Advance(pullSoonest - time.Second)
	if runs() || u.untilDue() > 0 {
		t.Error("it runs too often, or rests in a hurry")
	}
	clock.Advance(time.Second)
	if !runs() || runs() {
		t.Error("it does not run once when it is in a hurry")
	}
	c.Away.Wipe()
	u.Hurry()
	clock.Advance(pullSoonest)
	if !runs() {
		t.Error("a paused volume stops it")
	}
}

// What shows a member that it is behind puts it into a hurry.
func TestBehindHurries(t *testing.T) {
	t.Parallel()
	c := newCouple(t)
	c.Adopt(c.There, c.Lane, c.Lane.Snapshot("one", 1))
	second := c.Lane.Snapshot("two", 1)
	_, err := c.Away.Ledgers.Propose(t.Context(), c.Away.Vault.ID(), second.Proposal, second.Signed, second.Body)
	if !errors.Is(err, ledger.ErrBehind) || c.Away.Behind != 1 {
		t.Errorf("%v, %d times", err, c.Away.Behind)
	}
}

// A charter that came into force meanwhile comes with the owner's lane, and what was
// added under it with the others.
func TestCatchUpOverACharter(t *testing.T) {
	t.Parallel()
	c := newCouple(t)
	v := c.There.Vault
	c.Adopt(c.There, c.Lane, c.Lane.Snapshot("before", 1))
	next := v.Next(func(ch *ledger.Charter) { ch.Retention++ })
	link := v.Succeed(c.Owner, next, false, c.Lane)
	body := link.Body
	link.Body = nil
	encoded, err := link.Encode()
	must(t, err)
	must(t, c.There.Ledgers.Adopt(t.Context(), v.ID(), encoded, body))
	c.Adopt(c.There, c.Lane, c.Lane.Snapshot("after", 1))
	must(t, c.puller.runOnce(t.Context()))
	c.wantEqual()
	now, err := c.Away.Stores().Member.Charter(v.ID())
	if err != nil || now.CID() != next.CID() {
		t.Errorf("charter %v in force, %v", now.CID(), err)
	}
}

// A member holds the certificate of a successor and misses the acks that bring it into force.
func TestCatchUpWithTheAcksOfASuccessor(t *testing.T) {
	t.Parallel()
	c := newCouple(t)
	must(t, c.puller.runOnce(t.Context()))
	v := c.There.Vault
	link := v.Succeed(c.Owner, v.Next(nil), false, c.Lane)
	must(t, c.There.Stores().Member.Adopt(v.ID(), ident.PublicKey{}, link))
	link.Acks = nil
	must(t, c.Away.Stores().Member.Adopt(v.ID(), ident.PublicKey{}, link))
	c.asked = 0
	for range 2 {
		must(t, c.puller.runOnce(t.Context()))
	}
	ch, err := c.puller.charter(t.Context(), v.ID())
	must(t, err)
	if ch.Number != 2 || c.asked != 1 {
		t.Errorf("charter %d after %d bodies, want charter 2 after 1", ch.Number, c.asked)
	}
}
