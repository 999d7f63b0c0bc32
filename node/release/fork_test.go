//go:build slow

package release

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"holdfast/erasure"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/ledger/member"
	"holdfast/node/members"
	"holdfast/node/nodetest"
	"holdfast/store/storetest"
)

// ownWitness is an honest member, which answers from its ledger.
type ownWitness struct {
	members.Witness
	store *member.Store
}

func (w ownWitness) Successions(_ context.Context, vault ident.CID, from int64) ([][]byte, error) {
	return w.store.Successions(vault, from)
}

func (w ownWitness) Standing(_ context.Context, vault ident.CID, nonce [16]byte, releases []ident.CID) (ident.Signed, error) {
	return w.store.Standing(vault, nonce, releases)
}

// branch is one chain of charters. Members without a store lie.
type branch struct {
	*nodetest.Quorum // the liars' answers
	t                *testing.T
	vault            *ledgertest.Vault
	owner, lane      *ledgertest.Lane
	stores           map[ident.PublicKey]*member.Store
	links            [][]byte
}

func (b *branch) At(node ident.PublicKey) members.Witness {
	if s := b.stores[node]; s != nil {
		return ownWitness{new(nodetest.CharterWitnesses).At(node), s}
	}
	return chainTeller{b.Quorum.At(node), b.links}
}

// fork returns a branch that goes on by itself.
func (b branch) fork() *branch {
	v, owner := *b.vault, *b.owner
	b.vault, b.owner, owner.Vault, b.links = &v, &owner, &v, slices.Clone(b.links)
	return &b
}

// signatures asks some honest members, and adds those of all liars.
func (b *branch) signatures(asked []ledgertest.Member, honest func(*member.Store) (ident.Signed, error), lie func(ledgertest.Member) ident.Signed) (out []ident.Signed) {
	b.t.Helper()
	for _, m := range b.vault.Members {
		if s := b.stores[m.Node.Public()]; s == nil {
			out = append(out, lie(m))
		} else if slices.ContainsFunc(asked, func(a ledgertest.Member) bool { return a.Name == m.Name }) {
			signed, err := honest(s)
			must(b.t, err)
			out = append(out, signed)
		}
	}
	return out
}

// succeed makes a successor final with the liars and some honest members, and tells nobody.
func (b *branch) succeed(change func(*ledger.Charter), asked ...ledgertest.Member) ledger.Link {
	b.t.Helper()
	v, next := b.vault, b.vault.Next(change)
	s := b.owner.Succession(ledger.CharterBody{Charter: next, Freezes: b.signatures(asked,
		func(s *member.Store) (ident.Signed, error) { return s.Freeze(v.ID(), next) },
		func(m ledgertest.Member) ident.Signed { return v.Freeze(m, b.lane, b.owner) })})
	cert, err := ledger.NewCertificate(b.signatures(asked,
		func(m *member.Store) (ident.Signed, error) { return m.Propose(v.ID(), s.Proposal, s.Signed, s.Body) },
		func(m ledgertest.Member) ident.Signed { return m.VoteAt(s, 0) }), v.Charter)
	must(b.t, err)
	link := ledger.Link{V: 1, Entry: s.Signed, Cert: cert, Body: s.Body, Acks: b.signatures(asked,
		func(m *member.Store) (ident.Signed, error) { return m.Certify(v.ID(), cert) },
		func(m ledgertest.Member) ident.Signed {
			ack, err := ledger.SignAck(m.Vote, ledger.Ack{Place: s.Propose().Place, Entry: s.Entry.CID(), Operator: m.Operator.Public()})
			must(b.t, err)
			return ack
		})}
	encoded, err := link.Encode()
	must(b.t, err)
	b.links = append(b.links, encoded)
	b.owner.Advance(s)
	v.GoOver(next)
	return link
}

func (b *branch) tell(link ledger.Link, to ...ledgertest.Member) {
	b.t.Helper()
	for _, m := range to {
		must(b.t, b.stores[m.Node.Public()].Adopt(b.vault.ID(), ident.PublicKey{}, link))
	}
}

func replacing(old, by ledgertest.Member) func(*ledger.Charter) {
	return func(c *ledger.Charter) {
		c.Members[slices.Index(c.Members, old.Listed())] = by.Listed()
		slices.SortFunc(c.Members, func(a, b ledger.Member) int { return a.Operator.Compare(b.Operator) })
	}
}

// scene is a vault of seven members, of whom the last two lie, without guardians. Seven further
// operators hold its one segment, and the first five of them are too many to lose.
type scene struct {
	*branch
	honest   []ledgertest.Member
	nodes    []*nodetest.Bench // of the honest members, then the holders
	holders  []*nodetest.Bench
	segment  storetest.Segment
	snapshot ident.CID
}

func newScene(t *testing.T) *scene {
	var others []ledgertest.Member
	v := ledgertest.NewVault("bench", 7).Change("bench", func(c *ledger.Charter) {
		c.Code = ledger.Code{K: 3, N: 7}
		for i := range 7 {
			others = append(others, ledgertest.NewMember(fmt.Sprint("holder ", i)))
			c.Admitted = append(c.Admitted, others[i].Operator.Public())
		}
		slices.SortFunc(c.Admitted, ident.PublicKey.Compare)
	})
	s := &scene{honest: v.Members[:5], segment: storetest.NewSegment(t, erasure.Code{K: 3, N: 7}, 10_000, 1)}
	s.branch = &branch{t: t, vault: v, owner: v.OwnerLane(), lane: v.Lane(ledgertest.Key("laptop")), stores: map[ident.PublicKey]*member.Store{}}
	for i, m := range s.honest {
		b := nodetest.NewBenchOf(t, t.TempDir(), v, i)
		_, err := b.Stores().Member.Accept(v.Signed)
		must(t, err)
		s.stores[m.Node.Public()], s.nodes = b.Stores().Member, append(s.nodes, b)
	}
	outside := *v
	outside.Members = others
	for i := range 5 {
		b := nodetest.NewBenchOf(t, t.TempDir(), &outside, i)
		b.MustPut(b.Session(), s.segment, i)
		s.holders, s.nodes = append(s.holders, b), append(s.nodes, b)
	}
	decide := func(l *ledgertest.Lane, step ledgertest.Step) ident.CID {
		for _, m := range s.stores {
			_, err := m.Propose(v.ID(), step.Proposal, step.Signed, step.Body)
			must(t, err)
		}
		s.tell(v.Link(step), s.honest...)
		l.Advance(step)
		return step.Entry.CID()
	}
	decide(s.owner, s.owner.Enrol(v.Grant(s.lane.Key, ledger.Full)))
	commit := s.lane.Commit("backup", 1)
	commit.Holders, commit.Body.Segments[0].Descriptor = others, s.segment.Descriptor
	commit.Promise(s.lane)
	s.snapshot = decide(s.lane, s.lane.Finish(commit))
	return s
}

func (s *scene) wait(d time.Duration) {
	for _, b := range s.nodes {
		b.Clock.Advance(d)
	}
}

// speakFor lets a branch's liars answer holders under its newest charter.
func (s *scene) speakFor(b *branch) {
	b.Quorum = (&nodetest.Bench{T: b.t, Vault: b.vault, Clock: s.nodes[0].Clock}).Quorum()
	for _, voter := range b.Voters {
		voter.Charter, voter.Until = b.vault.Charter.CID(), ledgertest.Start()
	}
	b.Say(slices.Repeat([]ledger.ReleaseState{rCertified}, len(b.Voters))...)
	for _, m := range s.vault.Members {
		if node := m.Node.Public(); b.Voters[node] == nil {
			b.Voters[node] = &nodetest.Voter{}
		}
	}
}

// release deletes the snapshot under a branch, with the consent of some honest members.
func (s *scene) release(b *branch, asked ...ledgertest.Member) {
	v := b.vault
	request := v.Request(v.Owner, ledger.RequestRelease, s.snapshot)
	for _, m := range asked {
		must(b.t, s.stores[m.Node.Public()].Request(v.ID(), request, ident.Signed{}))
	}
	s.wait(v.Charter.Terms().Retention + time.Hour)
	r := v.Release(request.CID(), s.segment.CID)
	cert, _, err := ledger.NewReleaseCertificate(r, b.signatures(asked,
		func(m *member.Store) (ident.Signed, error) { return m.Consent(v.ID(), ident.PublicKey{}, r) },
		func(m ledgertest.Member) ident.Signed { return m.ConsentTo(r) }), v.Charter)
	must(b.t, err)
	for _, m := range asked {
		must(b.t, s.stores[m.Node.Public()].Release(v.ID(), cert))
	}
	b.Serve(ledger.Released{Cert: cert})
}

// look has the holders ask a branch, and returns where their shards are.
func (s *scene) look(b *branch) (places []string) {
	for i, h := range s.holders {
		f := follower(&nodetest.Quorum{B: h})
		f.Witnesses, f.Charters.Witnesses = b, b
		if _, err := f.look(b.t.Context(), b.vault.ID()); err != nil && i == 0 {
			b.t.Logf("look: %v", err)
		}
		places = append(places, where(h, s.segment.Key(b.vault.ID(), i)))
	}
	return slices.Compact(places)
}

// With a stranger and f liars, the owner's key gives one charter two successors. Devices get the one that
// drops an honest member. Holders get the other, under which only that member hears of a deletion.
func TestSecondChainErasesNothing(t *testing.T) {
	t.Parallel()
	for _, further := range []int{1, 4} {
		s := newScene(t)
		h, strangers := s.honest, []ledgertest.Member{ledgertest.NewMember("one"), ledgertest.NewMember("two")}
		s.vault.Others = strangers
		s.tell(s.succeed(replacing(h[4], strangers[0]), h[:3]...), h...)

		hidden, shown := s.fork(), s.fork()
		forHolders := hidden.succeed(replacing(h[3], strangers[1]), h[0], h[1])
		forDevices := shown.succeed(replacing(h[0], strangers[1]), h[2], h[3])
		hidden.tell(forHolders, h[0])
		for range further {
			hidden.tell(hidden.succeed(nil, h[0]), h[0])
		}
		s.speakFor(hidden)
		s.look(hidden)
		shown.tell(forDevices, h[1:]...)

		s.release(hidden, h[0])
		for _, m := range h[1:] {
			if cases, err := s.stores[m.Node.Public()].Cases(s.vault.ID(), ident.CID{}, 0); err != nil || len(cases) > 0 {
				t.Fatalf("a member of the devices' charter shows %d requests: %v", len(cases), err)
			}
		}
		s.look(hidden)
		// What was proved once is remembered, also under a further charter.
		hidden.tell(hidden.succeed(nil, h[0]), h[0])
		for _, voter := range hidden.Voters {
			voter.Charter = hidden.vault.Charter.CID()
		}
		for _, m := range h[1:] {
			delete(s.stores, m.Node.Public())
		}
		s.wait(s.vault.Charter.Terms().Trash + time.Hour)
		if got := s.look(hidden); !slices.Equal(got, []string{"shelf"}) {
			t.Errorf("%d charters after the fork the shards are: %s", further, got)
		}
	}
}

// Members that are merely behind prove no second chain.
func TestLaggingMembersBlockNoRelease(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	h, stranger := s.honest, ledgertest.NewMember("one")
	s.vault.Others = []ledgertest.Member{stranger}
	s.tell(s.succeed(replacing(h[4], stranger), h[:3]...), h...)
	s.tell(s.succeed(nil, h[:2]...), h[:3]...)
	for range 2 {
		s.tell(s.succeed(nil, h[:2]...), h[:2]...)
	}
	s.speakFor(s.branch)
	s.release(s.branch, h[:2]...)
	s.look(s.branch)
	s.wait(s.vault.Charter.Terms().Trash + time.Hour)
	if got := s.look(s.branch); !slices.Equal(got, []string{"erased"}) {
		t.Errorf("the shards are: %s", got)
	}
}
