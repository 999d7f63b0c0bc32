//go:build slow

package upkeep

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"holdfast/erasure"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/custody"
	"holdfast/ledger/ledgertest"
	"holdfast/ledger/member"
	"holdfast/node/nodetest"
	"holdfast/node/repair"
	"holdfast/p2p"
	"holdfast/p2p/ledgerrpc"
	"holdfast/p2p/shardrpc"
	"holdfast/placement"
)

// signer is a new holder that proves every shard, and signs the receipt that it is given.
type signer struct {
	shardrpc.Holder
	receipt ident.Signed
}

func (signer) Has(context.Context, []shardrpc.Ref) ([]bool, error) { return []bool{true}, nil }

func (signer) Get(context.Context, shardrpc.Ref, ident.CID, int64, []byte) ([]byte, error) {
	return nil, nil
}

func (signer) Range(context.Context, shardrpc.Ref, ident.CID, int64, int64, int64, []byte) ([]byte, error) {
	return nil, nil
}

func (s signer) Receipt(context.Context, shardrpc.Nonce, []shardrpc.Ref) (ident.Signed, error) {
	return s.receipt, nil
}

// oneHolder is a steward's vault in which every node is the same holder.
type oneHolder struct {
	repair.Vault
	holder shardrpc.Holder
	cert   ident.Signed
}

func (v oneHolder) Certificate(context.Context, ident.PublicKey) (ident.Signed, error) {
	return v.cert, nil
}

func (v oneHolder) Holder(ident.PublicKey) shardrpc.Holder { return v.holder }

// jobFor returns the job of the next plan for a segment.
func (x *turns) jobFor(t *testing.T, segment ident.CID) repair.Job {
	t.Helper()
	x.steward.Rules.turn = 0
	jobs, err := x.steward.plan(t.Context())
	must(t, err)
	i := slices.IndexFunc(jobs, func(j repair.Job) bool { return j.Segment.CID == segment })
	if i < 0 {
		t.Fatal("the segment is not in the plan")
	}
	return jobs[i]
}

// receiptFor returns what the new holder of a job would sign.
func (x *turns) receiptFor(t *testing.T, j repair.Job) ledger.Receipt {
	t.Helper()
	descriptor, err := j.Descriptor(t.Context(), j.Segment.CID)
	must(t, err)
	d, err := erasure.ParseDescriptor(descriptor)
	must(t, err)
	return ledger.Receipt{
		Vault: x.Vault.ID(), Charter: x.Vault.ID(), Device: x.Keys.Cert.Node, Node: j.To[0].Node,
		Time: ledger.Millis(x.Clock.Now()), Until: ledger.Millis(x.Clock.Now().Add(9 * 24 * time.Hour)),
		Shards: []ledger.ReceiptShard{{Segment: j.Segment.CID, Index: 3, Shard: d.Shards[3]}},
	}
}

// memberAt returns the member whose node this is.
func (x *turns) memberAt(node ident.PublicKey) ledgertest.Member {
	return x.Vault.Members[slices.IndexFunc(x.Vault.Members, func(m ledgertest.Member) bool { return m.Node.Public() == node })]
}

// anotherNode returns a further node of a member's operator.
func anotherNode(t *testing.T, m ledgertest.Member, i int) p2p.Node {
	c := m.Describe()
	c.Node, c.Vote = ledgertest.Key(fmt.Sprint("node ", i)).Public(), ledgertest.Key(fmt.Sprint("vote ", i)).Public()
	signed, err := ledger.SignNodeCertificate(m.Operator, c)
	must(t, err)
	return p2p.Node{Certificate: nodetest.Verified(t, signed), Signed: signed, Space: 1 << 30}
}

// A new holder that takes a shard and signs a receipt that members refuse is never audited for
// it. If it stayed the first choice, the shard would stay lost.
func TestFaultyReceiptsBlockNoRepair(t *testing.T) {
	t.Parallel()
	x := newTurns(t)
	for i, spoil := range []func(*ledger.Receipt){
		func(r *ledger.Receipt) { r.Time -= (2 * ledger.OldestLater).Milliseconds() },
		func(r *ledger.Receipt) { r.Time += (2 * ledger.ClockSkew).Milliseconds() },
		func(r *ledger.Receipt) { r.Shards[0].Shard = ident.SumRaw([]byte("another shard")) },
		func(r *ledger.Receipt) { r.Charter = ident.SumDagCBOR([]byte("another charter")) },
	} {
		x.Clock.Advance(3 * time.Hour)
		j := x.jobFor(t, x.lost[i])
		liar := x.memberAt(j.To[0].Node)
		r := x.receiptFor(t, j)
		spoil(&r)
		signed, err := ledger.SignReceipt(liar.Vote, r)
		must(t, err)
		j.Vault.(*repairVault).nodes = nil // no other member is asked
		j.Vault = oneHolder{j.Vault, signer{receipt: signed}, liar.Certificate}
		x.steward.crew.Work(t.Context(), []repair.Job{j}, nil)
		if x.steward.segmentBackedOff(segmentOf{x.Vault.ID(), j.Segment.CID}) {
			t.Errorf("fault %d: the segment waits for the same holder", i)
		} else if x.jobFor(t, j.Segment.CID).To[0].Node == liar.Node.Public() {
			t.Errorf("fault %d: the same holder is chosen again", i)
		}
	}
}

// An operator cannot keep its turn by failing with one node after the other. Its other nodes are
// still tried before the failed one is.
func TestOperatorsThatFailArePassedOver(t *testing.T) {
	t.Parallel()
	x := newTurns(t)
	first := x.memberAt(x.jobFor(t, x.lost[0]).To[0].Node)
	own := map[ident.PublicKey]bool{first.Node.Public(): true}
	for i := range 3 {
		n := anotherNode(t, first, i)
		x.who.others, own[n.Certificate.Node] = append(x.who.others, n), true
	}
	for _, skipped := range []time.Duration{retryMax / 2, retryMax, 2 * retryMax} {
		j := x.jobFor(t, x.lost[0])
		failed := j.To[0].Node
		x.steward.settle(segmentOf{x.Vault.ID(), x.lost[0]}, repair.Result{Job: j, Slow: true, Err: &repair.TargetError{Node: failed, Err: errors.New("hangs")}})
		x.Clock.Advance(skipped - time.Second)
		if own[x.jobFor(t, x.lost[0]).To[0].Node] {
			t.Fatalf("the operator is not passed over for %v", skipped)
		}
		x.Clock.Advance(time.Second)
		if next := x.jobFor(t, x.lost[0]).To[0].Node; !own[next] || next == failed && skipped < retryMax {
			t.Fatalf("after %v the operator's other nodes are not tried", skipped)
		}
		x.Clock.Advance(skipped)
	}
}

// The crew for slow vaults works from a plan that may be older than the last failure.
func TestOldPlansSkipFailedHolders(t *testing.T) {
	t.Parallel()
	x := newTurns(t)
	j, begun := x.jobFor(t, x.lost[0]), make(chan ident.CID, 1)
	x.steward.settle(segmentOf{x.Vault.ID(), x.lost[0]}, repair.Result{Job: j, Err: &repair.TargetError{Node: j.To[0].Node, Err: errors.New("hangs")}})
	j.Vault = tried{charter: x.Vault.Charter, segments: begun}
	x.steward.slowWork.jobs = []repair.Job{j}
	must(t, x.steward.workSlow(t.Context()))
	if len(begun) > 0 {
		t.Error("the failed holder is tried again at once")
	}
}

// A ledger places nothing with an operator's nodes beyond member.MaxNodes.
func TestNodesBeyondTheLimitGetNothing(t *testing.T) {
	t.Parallel()
	b, w, who := newSteward(t)
	old, fresh := b.Vault.Members[1], anotherNode(t, b.Vault.Members[1], 0)
	who.others = append(who.others, fresh)
	s := &survey{Steward: w}
	must(t, s.look(t.Context(), b.Vault.Charter))
	in, err := s.read(t.Context(), b.Vault.ID())
	must(t, err)
	in.custody = custody.New()
	in.custody.Holder(custody.Holder{Node: old.Node.Public(), Operator: old.Operator.Public()})
	for i := range member.MaxNodes - 1 {
		in.custody.Holder(custody.Holder{Node: ident.PublicKey{byte(i), byte(i >> 8)}, Operator: old.Operator.Public()})
	}
	var v repair.View
	s.offer(&v, in)
	takes := func(node ident.PublicKey) bool {
		return slices.ContainsFunc(v.Candidates, func(c placement.Candidate) bool { return c.Node == node && c.Takes() })
	}
	if !takes(old.Node.Public()) || takes(fresh.Certificate.Node) {
		t.Errorf("candidates: %+v", v.Candidates)
	}
}

// An operator cannot keep its pauses short by failing quickly first, and slowly while they run.
func TestSlowFailuresDuringAPauseCount(t *testing.T) {
	t.Parallel()
	x := newTurns(t)
	j := x.jobFor(t, x.lost[0])
	at := operatorIn{x.Vault.ID(), x.memberAt(j.To[0].Node).Operator.Public()}
	for _, pause := range []time.Duration{retryMax, 2 * retryMax, 4 * retryMax} {
		for _, slow := range []bool{false, true} {
			x.steward.settle(segmentOf{at.vault, x.lost[0]}, repair.Result{Job: j, Slow: slow, Err: &repair.TargetError{Node: j.To[0].Node, Err: errors.New("fails")}})
		}
		x.Clock.Advance(pause/2 - time.Second)
		if !x.steward.operatorPaused(at) {
			t.Fatalf("the operator is not passed over for %v", pause/2)
		}
		x.Clock.Advance(pause/2 + time.Second)
	}
}

// staged is a vault whose repair runs a function and fails.
type staged struct {
	repair.Vault
	run func()
}

func (v staged) Descriptor(context.Context, ident.CID) ([]byte, error) {
	v.run()
	return nil, repair.ErrSources
}

// A new holder fails at once, and another job keeps the crew busy until its pause is over. That job may
// succeed, or be of an invented vault. The shard would go to the same holder in every shift.
func TestBusyCrewOutlastsNoPause(t *testing.T) {
	t.Parallel()
	x := newTurns(t)
	x.steward.slowWork.crew.Report = func(repair.Result) {} // the other job is blamed on nobody
	next := x.jobFor(t, x.lost[0])
	liar := next.To[0].Node
	for range 6 {
		j, other := next, x.jobFor(t, x.lost[1])
		if j.To[0].Node != liar {
			return
		}
		other.To, other.Vault = nil, staged{other.Vault, func() {
			x.steward.report(repair.Result{Job: j, Err: &repair.TargetError{Node: liar, Err: shardrpc.ErrFull}})
			x.Clock.Advance(30 * time.Hour) // a large shard
			next = x.jobFor(t, x.lost[0])   // the next shift has a plan from this one's time
		}}
		x.steward.slowWork.jobs = []repair.Job{other}
		must(t, x.steward.workSlow(t.Context()))
	}
	t.Error("the failed holder is chosen in every shift")
}

// A new holder fails after hours, so that its vault lets another network have as long. The shard
// would go to the same holder at the vault's next turn.
func TestWaitForATurnOutlastsNoPause(t *testing.T) {
	t.Parallel()
	x := newTurns(t)
	w, j := x.steward, x.jobFor(t, x.lost[0])
	liar, stranger := j.To[0].Node, ledgertest.NewVault("stranger", 1)
	must(t, x.Stores().Book.SetSource(stranger.ID(), "198.51.100.0/24"))
	jobs := []repair.Job{{Vault: staged{j.Vault, func() {
		x.Clock.Advance(3 * time.Hour)
		w.report(repair.Result{Job: j, Slow: true, Err: &repair.TargetError{Node: liar, Err: shardrpc.ErrFull}})
	}}}, {Vault: tried{charter: stranger.Charter}}}
	w.report(repair.Result{Job: jobs[0], Slow: true})
	w.report(repair.Result{Job: jobs[1], Slow: true})
	clear(w.segmentBackoff)
	w.segmentBackoff[segmentOf{vault: stranger.ID()}] = x.Clock.Now().Add(time.Minute)
	w.apart(t.Context(), jobs)
	must(t, w.workSlow(t.Context()))
	x.Clock.Advance(3 * time.Hour)
	at := operatorIn{x.Vault.ID(), x.memberAt(liar).Operator.Public()}
	if !w.operatorPaused(at) {
		t.Error("the failed holder comes first again")
	}
	if x.Clock.Advance(time.Hour); w.operatorPaused(at) {
		t.Error("it is never tried again")
	}
}

// refusing is a ledger that takes no placement.
type refusing struct{ why error }

func (l refusing) AddPlacement(context.Context, ident.CID, ledgerrpc.Placement) error { return l.why }

// On a nearly full disk a holder can use up its operator's part of the ledger by repeating receipts. Others
// still have room. A ledger that has room for nobody is no holder's fault.
func TestUsedUpSignerBlocksNoRepair(t *testing.T) {
	t.Parallel()
	x := newTurns(t)
	for i, full := range []error{member.ErrFull, member.ErrSignerFull} {
		j := x.jobFor(t, x.lost[i])
		holder := x.memberAt(j.To[0].Node)
		signed, err := ledger.SignReceipt(holder.Vote, x.receiptFor(t, j))
		must(t, err)
		x.steward.Ledgers = refusing{full}
		j.Vault = oneHolder{j.Vault, signer{receipt: signed}, holder.Certificate}
		x.steward.crew.Work(t.Context(), []repair.Job{j}, nil)
		if passed := x.steward.targetBackedOff(target{x.Vault.ID(), j.To[0].Node}); passed != (i == 1) {
			t.Errorf("refusal %d: the holder is passed over: %v", i, passed)
		}
	}
}
