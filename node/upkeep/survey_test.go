//go:build slow

package upkeep

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/node/audit"
	"holdfast/node/book"
	"holdfast/node/findings"
	"holdfast/node/members"
	"holdfast/node/nodetest"
	"holdfast/node/repair"
	"holdfast/node/volume"
	"holdfast/p2p"
	"holdfast/p2p/ledgerrpc"
	"holdfast/p2p/shardrpc"
	"holdfast/placement"
)

// around is who is there, for a test.
type around struct {
	others []p2p.Node
	own    p2p.Node
	gone   bool          // none of them answers
	ahead  time.Duration // the network's clocks
	asked  int
	mute   map[ident.PublicKey]bool                  // nodes of members that have lost their ledgers
	finds  map[ident.PublicKey][]ledger.HolderReport // by member's node: what its audits say
	reads  map[ident.PublicKey]ledgerrpc.Readable    // and what it has found of shards that others could not read
	places map[ident.PublicKey]ledger.PlacedShard    // and where it places them

	reached atomic.Int64 // members, as the steward has last reported
}

func (a *around) Nodes(context.Context, map[ident.PublicKey][]ident.PublicKey) ([]p2p.Node, error) {
	a.asked++
	if a.gone {
		return nil, members.ErrSilent
	}
	return a.others, nil
}
func (a *around) Clocks() (int, time.Duration) { return len(a.others), a.ahead }
func (a *around) Self() p2p.Node               { return a.own }

// speaks is a member that answers for its ledger, if it has one.
type speaks struct {
	*nodetest.Bench
	node ident.PublicKey
	who  *around
}

func (s speaks) Heads(_ context.Context, vault ident.CID, nonce [16]byte) (ident.Signed, error) {
	for _, m := range s.Vault.Members {
		if m.Node.Public() == s.node && !s.who.mute[s.node] {
			return ledger.SignHeads(m.Vote, ledger.Heads{Vault: vault, Charter: s.Vault.Charter.CID(), Nonce: nonce, Operator: m.Operator.Public(), Clock: ledger.Millis(s.Clock.Now())})
		}
	}
	return ident.Signed{}, members.ErrSilent
}

func (s speaks) Audits(_ context.Context, vault ident.CID, nonce [16]byte, _ ident.PublicKey) (ident.Signed, error) {
	found, answers := s.who.finds[s.node]
	for _, m := range s.Vault.Members {
		if m.Node.Public() == s.node && answers {
			return ledger.SignAuditReport(m.Vote, ledger.AuditReport{
				Vault: vault, Charter: s.Vault.Charter.CID(), Nonce: nonce, Operator: m.Operator.Public(), Clock: ledger.Millis(s.Clock.Now()), Holders: found,
			})
		}
	}
	return ident.Signed{}, members.ErrSilent
}

func (s speaks) Unread(_ context.Context, _ ident.CID, shards []ledger.ShardName) ([]ledgerrpc.Readable, error) {
	found, answers := s.who.reads[s.node]
	if !answers {
		return nil, members.ErrSilent
	}
	return slices.Repeat([]ledgerrpc.Readable{found}, len(shards)), nil
}

func (s speaks) Placed(_ context.Context, vault ident.CID, nonce [16]byte, shards []ledger.ShardName) (ident.Signed, error) {
	at, answers := s.who.places[s.node]
	for _, m := range s.Vault.Members {
		if m.Node.Public() == s.node && answers {
			p := ledger.Placed{Vault: vault, Charter: s.Vault.Charter.CID(), Nonce: nonce, Operator: m.Operator.Public(), Clock: ledger.Millis(s.Clock.Now())}
			for _, shard := range shards {
				at.Segment, at.Index = shard.Segment, shard.Index
				p.Shards = append(p.Shards, at)
			}
			return ledger.SignPlaced(m.Vote, p)
		}
	}
	return ident.Signed{}, members.ErrSilent
}

// newSteward makes the steward of a bench's node, among the nodes of the vault's members.
func newSteward(t *testing.T) (*nodetest.Bench, *Steward, *around) { return newStewardAmong(t, 4) }

func newStewardAmong(t *testing.T, members int) (*nodetest.Bench, *Steward, *around) {
	b := nodetest.NewBench(t, members)
	w, who := stewardOf(t, b)
	return b, w, who
}

func stewardOf(t *testing.T, b *nodetest.Bench) (*Steward, *around) {
	_, err := b.Ledgers.Accept(t.Context(), b.Vault.Signed)
	must(t, err)
	who := &around{}
	for i, m := range b.Vault.Members {
		n := p2p.Node{Certificate: nodetest.Verified(t, m.Certificate), Signed: m.Certificate, Space: 1 << 30}
		if i == 0 {
			who.own = n
		} else {
			who.others = append(who.others, n)
		}
	}
	w := NewSteward(StewardConfig{
		Keys: b.Keys, Volume: b.Volume, Shelf: b.Shelf, Ledgers: b.Ledgers, Directory: who,
		Takeover: b.Takeover, Throttle: b.Throttle, Reads: NewReadLog(24*time.Hour, b.Clock.Now),
		Member: func(node ident.PublicKey) Member { return speaks{b, node, who} },
		Rules:  RepairRules{After: 24 * time.Hour, turn: 10 * time.Minute}, Now: b.Clock.Now, Log: b.Log,
		Reached: func(_ context.Context, _ ledger.Charter, others int) { who.reached.Store(int64(others)) },
	})
	return w, who
}

// While nothing is damaged nobody is asked who is there, and nothing is to be done.
func TestASurveyOfWhatIsWhole(t *testing.T) {
	t.Parallel()
	b, w, who := newSteward(t)
	b.Commit(3)
	jobs, err := w.plan(t.Context())
	if err != nil || len(jobs) != 0 || who.asked != 0 {
		t.Errorf("%d jobs, %v; asked %d times", len(jobs), err, who.asked)
	}
	if s := w.Status(); s.Queue != 0 || s.Oldest != 0 {
		t.Errorf("status %+v", s)
	}
}

// A steward that may not repair yet still reports whom it reaches, which ends its wait.
func TestUninformedStewardReportsContact(t *testing.T) {
	t.Parallel()
	b, w, who := newSteward(t)
	lost, segments := b.Vault.Members[0].Node.Public(), b.Commit(1)
	m, err := b.Stores().Member.Custody(b.Vault.ID())
	must(t, err)
	must(t, b.Stores().Board.Lost(b.Vault.ID(), lost, nodetest.ShardOf(t, m, segments[0], lost)))
	b.Takeover.Informed = func(*volume.Stores, ident.CID) (findings.Contact, bool) { return findings.Contact{}, false }
	if jobs, err := w.plan(t.Context()); err != nil || len(jobs) != 0 || who.reached.Load() != 3 {
		t.Errorf("%d jobs, %v; reached %d", len(jobs), err, who.reached.Load())
	}
}

// A node whose clock is unusable is given nothing: its receipts would not count, and the
// same node would be chosen again and again.
func TestASurveyAvoidsWrongClocks(t *testing.T) {
	t.Parallel()
	b, w, who := newSteward(t)
	segments := b.Commit(40)
	lost := b.Vault.Members[2].Node.Public()
	m, err := b.Stores().Member.Custody(b.Vault.ID())
	must(t, err)
	for _, s := range segments {
		must(t, b.Stores().Board.Lost(b.Vault.ID(), lost, nodetest.ShardOf(t, m, s, lost)))
	}
	for _, skew := range []time.Duration{-time.Hour, time.Hour, ledger.ClockSkew} {
		for i := range who.others {
			who.others[i].Skew = 0
			if who.others[i].Certificate.Node == lost { // there is no other place
				who.others[i].Skew = skew
			}
		}
		jobs, err := w.plan(t.Context())
		if err != nil || (len(jobs) > 0) != (skew == ledger.ClockSkew) {
			t.Errorf("a clock that is %v off: %d jobs, %v", skew, len(jobs), err)
		}
	}
}

// Nodes of a vault, however many, do not decide what time it is: a stranger's would keep a steward from
// repairing all others'.
func TestNodesOfAVaultStopNoSteward(t *testing.T) {
	t.Parallel()
	b, w, who := newSteward(t)
	for i := range who.others {
		who.others[i].Skew = time.Hour
	}
	if s := (&survey{Steward: w}); s.look(t.Context(), b.Vault.Charter) != nil {
		t.Error(s.failed)
	}
}

// Where nobody of one vault answers, the next is looked at all the same.
func TestSilentVaultsStopNoSteward(t *testing.T) {
	t.Parallel()
	b, w, who := newSteward(t)
	s := &survey{Steward: w}
	who.gone = true
	if err := s.look(t.Context(), b.Vault.Charter); !errors.Is(err, members.ErrSilent) {
		t.Errorf("nobody answers: %v", err)
	}
	who.gone = false
	if err := s.look(t.Context(), b.Vault.Charter); err != nil || len(s.up()) < len(who.others) {
		t.Errorf("%d are there, %v", len(s.up()), err)
	}
}

// An invented vault can name another's operators among so many slow ones that the search misses them.
func TestInventedVaultHidesNoOperator(t *testing.T) {
	t.Parallel()
	b, w, who := newSteward(t)
	s, invented, all := &survey{Steward: w}, b.Vault.Charter, who.others
	invented.Admitted = append(slices.Clone(invented.Admitted), ledgertest.Key("slow").Public())
	who.others = nil
	must(t, s.look(t.Context(), invented))
	who.others = all
	for range 2 {
		must(t, s.look(t.Context(), b.Vault.Charter))
	}
	if found := s.others(b.Vault.Charter); len(found) != 3 || who.asked != 2 {
		t.Errorf("%d other members are found in %d searches", len(found), who.asked)
	}
}

// What audits find is planned: of a node that has lost its shards and has a volume again,
// all of them come back to it, by the stewards whose turn it is.
func TestASurveyPlansWhatAuditsFind(t *testing.T) {
	t.Parallel()
	b, w, who := newSteward(t)
	segments := b.Commit(40)
	lost := b.Vault.Members[2].Node.Public()
	m, err := b.Stores().Member.Custody(b.Vault.ID())
	must(t, err)
	for _, s := range segments {
		must(t, b.Stores().Board.Lost(b.Vault.ID(), lost, nodetest.ShardOf(t, m, s, lost)))
	}
	jobs, err := w.plan(t.Context())
	if err != nil || len(jobs) == 0 || len(jobs) == len(segments) || who.asked != 1 {
		t.Fatalf("%d jobs of %d segments, %v; asked %d times", len(jobs), len(segments), err, who.asked)
	}
	awaited := slices.Delete(stewardsOf(b), 2, 3) // no one waits for the member that has lost the shards
	for _, j := range jobs {
		if len(j.To) != 1 || j.To[0].Node != lost || j.Move {
			t.Errorf("job %+v", j.Task)
		}
		if first := repair.Order(j.Segment.CID, awaited)[0]; first.Operator != b.Me.Operator.Public() {
			t.Error("another steward comes before this one")
		}
	}
	if s := w.Status(); s.Queue != int64(len(jobs)) {
		t.Errorf("status %+v", s)
	}
	// With a clock that is off from the network's nothing is planned.
	who.ahead = time.Hour
	if jobs, err := w.plan(t.Context()); !errors.Is(err, ledger.ErrClockDoubt) || len(jobs) != 0 {
		t.Errorf("%d jobs by a steward whose clock is off, %v", len(jobs), err)
	}
}

func stewardsOf(b *nodetest.Bench) (all []repair.Steward) {
	for _, m := range b.Vault.Members {
		all = append(all, repair.Steward{Operator: m.Operator.Public(), Alive: true})
	}
	return all
}

// Candidates are the nodes of admitted operators that serve, with the weight that audits
// give them; who announces that it leaves, or has just failed, gets nothing; and a member
// that does not answer counts without space, and is no steward.
func TestWhoIsOffered(t *testing.T) {
	t.Parallel()
	b, w, who := newSteward(t)
	who.others[0].State = p2p.Draining
	w.settle(segmentOf{vault: b.Vault.ID()}, repair.Result{Job: repair.Job{Vault: &repairVault{Steward: w}}, Err: &repair.TargetError{Node: who.others[1].Certificate.Node, Err: shardrpc.ErrFull}})
	stranger := ledgertest.NewMember("stranger")
	who.others[2] = p2p.Node{Certificate: nodetest.Verified(t, stranger.Certificate), Space: 1 << 40}
	s := &survey{Steward: w}
	if s.room(ident.SumRaw([]byte("another vault")), who.others[1]) == 0 {
		t.Error("what a node refuses in one vault keeps it out of another")
	}
	must(t, s.look(t.Context(), b.Vault.Charter))
	in, err := s.read(t.Context(), b.Vault.ID())
	must(t, err)
	in.audited.Holders[who.own.Certificate.Node] = audit.Holder{Weight: 321}
	v := s.view(in)
	s.offer(&v, in)
	at := func(i int) placement.Candidate {
		c := nodetest.Verified(t, b.Vault.Members[i].Certificate)
		return placement.Candidate{Node: c.Node, Operator: c.Operator, Zone: c.Zone, Space: 1 << 30, Weight: findings.NewcomerWeight}
	}
	own, draining, struck := at(0), at(1), at(2)
	own.Weight, draining.Space, struck.Space = 321, 0, 0
	silent := placement.Candidate{Operator: b.Vault.Members[3].Operator.Public()}
	there := []placement.Candidate{draining, struck, own}
	slices.SortFunc(there, func(a, b placement.Candidate) int { return a.Node.Compare(b.Node) })
	if want := append(there, silent); !slices.Equal(v.Candidates, want) {
		t.Errorf("candidates\n%v, want\n%v", v.Candidates, want)
	}
	// Of two other members that greet, one has lost its ledgers.
	who.mute = map[ident.PublicKey]bool{b.Vault.Members[1].Node.Public(): true}
	alive, err := s.elect(t.Context(), &v, b.Vault.Charter)
	if err != nil || alive != 2 || len(v.Stewards) != 4 {
		t.Errorf("%d of %d stewards are alive, %v", alive, len(v.Stewards), err)
	}
	for i, m := range b.Vault.Members {
		j := slices.IndexFunc(v.Stewards, func(s repair.Steward) bool { return s.Operator == m.Operator.Public() })
		if want := i == 0 || i == 2; v.Stewards[j].Alive != want {
			t.Errorf("steward %d is alive: %v", i, v.Stewards[j].Alive)
		}
	}
	b.Clock.Advance(3 * time.Hour)
	if w.forget(nil); s.room(b.Vault.ID(), who.others[1]) == 0 {
		t.Error("a new holder that failed is never asked again")
	}
	for skew, gets := range map[time.Duration]bool{time.Hour: false, -time.Hour: false, ledger.ClockSkew: true} {
		who.others[1].Skew = skew
		if room := s.room(b.Vault.ID(), who.others[1]); (room > 0) != gets {
			t.Errorf("a node whose clock is off by %v is offered %d bytes", skew, room)
		}
	}
}

// A segment that could not be repaired is left alone for a while; one that is ill-coded
// for good, also after the node was started again, and without a mark against anybody.
func TestWhatIsLeftAlone(t *testing.T) {
	t.Parallel()
	b, w, _ := newSteward(t)
	segments := b.Commit(2)
	at := segmentOf{b.Vault.ID(), segments[0]}
	chain, err := b.Stores().Member.Chain(at.vault)
	must(t, err)
	job := repair.Job{Vault: &repairVault{Steward: w, chain: chain}}
	job.Segment.CID = segments[0]
	w.report(repair.Result{Job: job, Err: fmt.Errorf("fetch: %w", repair.ErrSources)})
	if !w.segmentBackedOff(at) {
		t.Error("it is tried again at once")
	}
	b.Clock.Advance(retryMax + time.Second)
	if w.forget(nil); w.segmentBackedOff(at) {
		t.Error("it is left alone for ever")
	}
	w.report(repair.Result{Job: job, Err: fmt.Errorf("row 3: %w", repair.ErrIllCoded)})
	gone := segmentOf{at.vault, ident.SumDagCBOR([]byte("released"))} // it is in no entry any more
	must(t, b.Stores().Book.AddIllCoded(gone.vault, gone.segment, ledgertest.Key("device").Public()))
	ill := IllCoded(b.Stores())
	if len(ill) != 1 || ill[0].Segment != at.segment.String() || ill[0].Lane != ledgertest.Key("device").Public().String() {
		t.Errorf("ill-coded: %+v", ill)
	}
	again := NewSteward(StewardConfig{Keys: w.Keys, Reads: w.Reads, Volume: w.Volume, Takeover: w.Takeover, Now: w.Now, Log: w.Log, Rules: w.Rules})
	s := &survey{Steward: again}
	in, err := s.read(t.Context(), at.vault)
	must(t, err)
	v := s.view(in)
	if !v.IllCoded(at.segment) || v.IllCoded(segments[1]) {
		t.Error("an ill-coded segment is repaired, or another is not")
	}
	if w.Status().Failed != 2 {
		t.Errorf("status %+v", w.Status())
	}
}

// A vault that cannot be looked at keeps no other from being repaired.
func TestOneBadVault(t *testing.T) {
	t.Parallel()
	b, w, _ := newSteward(t)
	lost := b.Vault.Members[2].Node.Public()
	segments := b.Commit(40)
	m, err := b.Stores().Member.Custody(b.Vault.ID())
	must(t, err)
	for _, s := range segments {
		must(t, b.Stores().Board.Lost(b.Vault.ID(), lost, nodetest.ShardOf(t, m, s, lost)))
	}
	for i := range 4 { // whichever comes first
		other := b.Vault.Draft(fmt.Sprint("another vault ", i))
		signed, err := ledger.SignCharter(b.Vault.Owner, other)
		must(t, err)
		_, err = b.Ledgers.Accept(t.Context(), signed)
		must(t, err)
		bad, err := ledger.VerifyFirstCharter(signed)
		must(t, err)
		must(t, b.Stores().Book.AddIllCoded(bad.ID(), ident.CID{}, ident.PublicKey{})) // a record that cannot be read
	}
	jobs, err := w.plan(t.Context())
	if !errors.Is(err, book.ErrDamaged) || len(jobs) == 0 {
		t.Errorf("%d jobs, %v", len(jobs), err)
	}
}

// A member that the charter does not name any more plans nothing, and has nothing left
// to do.
func TestOnlyMembersAreStewards(t *testing.T) {
	t.Parallel()
	b, w, _ := newSteward(t)
	segments := b.Commit(5)
	m, err := b.Stores().Member.Custody(b.Vault.ID())
	must(t, err)
	lost := b.Vault.Members[2].Node.Public()
	for _, s := range segments {
		must(t, b.Stores().Board.Lost(b.Vault.ID(), lost, nodetest.ShardOf(t, m, s, lost)))
	}
	w.note(b.Vault.ID(), repair.Outlook{}, 7)
	w.Keys.Cert.Node = ident.PublicKey{9}
	if jobs, err := w.plan(t.Context()); err != nil || len(jobs) != 0 || w.Status().Queue != 0 {
		t.Errorf("%d jobs, %v; status %+v", len(jobs), err, w.Status())
	}
	b.Wipe()
	if jobs, err := w.plan(t.Context()); err == nil || len(jobs) != 0 {
		t.Errorf("without a volume: %d jobs, %v", len(jobs), err)
	}
	if err := w.runOnce(t.Context()); err != nil {
		t.Error("a paused volume is an error of the loop:", err)
	}
}
