//go:build slow

package catchup

import (
	"context"
	"fmt"
	"maps"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/node/members"
	"holdfast/node/nodetest"
	"holdfast/p2p/ledgerrpc"
	"holdfast/p2p/rpc"
	"holdfast/p2p/rpc/pipenet"
)

// mesh is four members of some vaults, of which the last catches up with the others over the wire.
type mesh struct {
	t       *testing.T
	benches []*nodetest.Bench
	hosts   []*pipenet.Host
	me      *nodetest.Bench
	vaults  []*meshVault
	client  *ledgerrpc.Client
	puller  *Puller

	bytes atomic.Int64 // that the last member has sent and received
	mu    sync.Mutex
	asked map[ledgerrpc.Verb]int
	about map[ident.CID]bool
}

type meshVault struct {
	*ledgertest.Vault
	owner, lane *ledgertest.Lane
}

// newMesh makes one in which the first members run a release without summaries, as many as old says.
func newMesh(t *testing.T, vaults, old int) *mesh {
	m, net, first := &mesh{t: t}, pipenet.New(), ledgertest.NewVault("bench", 4)
	for i, member := range first.Members {
		b, host := nodetest.NewBenchOf(t, t.TempDir(), first, i), net.Host(member.Node.Public())
		l := b.Ledgers
		l.OnBehind, l.OnRelease = func() {}, func(ident.CID) {}
		config := ledgerrpc.Config{Reader: l, Placer: l, Successor: l, Docket: l, Releaser: l, Undoer: l, DrillBook: l, Admit: func(ctx context.Context, r ledgerrpc.Request) error {
			m.mu.Lock()
			m.asked[r.Verb]++
			m.about[r.Vault] = true
			m.mu.Unlock()
			return l.Admit(ctx, r)
		}}
		if i >= old {
			config.Changes = l
		}
		ledgerrpc.Serve(host, config)
		t.Cleanup(host.Close)
		m.benches, m.hosts, m.me = append(m.benches, b), append(m.hosts, host), b
	}
	m.client = ledgerrpc.NewClient(m, ledgerrpc.Limits{})
	t.Cleanup(m.client.Close)
	for i := range vaults {
		m.add(first.Change(fmt.Sprint(i), func(c *ledger.Charter) {
			c.V, c.Retention = ledger.CharterV2, 0
			ledgertest.Sharing(3, 2)(c)
		}))
	}
	m.restart()
	return m
}

// add has all members accept a vault and enrol a device in it.
func (m *mesh) add(vault *ledgertest.Vault) {
	device := ledgertest.Key("device")
	v := &meshVault{vault, vault.OwnerLane(), vault.Lane(device)}
	for _, b := range m.benches {
		_, err := b.Ledgers.Accept(m.t.Context(), v.Signed)
		must(m.t, err)
	}
	m.vaults = append(m.vaults, v)
	m.adopt(m.benches, v, v.owner, v.owner.Enrol(v.Grant(device, ledger.Full)))
}

// restart makes the last member forget what it has in memory of the others.
func (m *mesh) restart() {
	at := func(node ident.PublicKey) *ledgerrpc.Member { return m.client.Member(node, ident.Signed{}) }
	m.puller = NewPuller(PullerConfig{
		Volume: m.me.Volume, Own: m.me.Ledgers, Takeover: m.me.Takeover, Unread: &unreadLog{}, Lost: &members.LostVotes{},
		Node: m.me.Me.Node.Public(), Now: m.me.Clock.Now, Log: m.me.Log, At: func(node ident.PublicKey) Peer { return at(node) },
		Summaries: &members.Summaries{Now: m.me.Clock.Now, At: func(node ident.PublicKey) members.Summarizer {
			if node == m.me.Me.Node.Public() {
				return ownSummaries{m.me}
			}
			return at(node)
		}},
	})
}

type ownSummaries struct{ *nodetest.Bench }

func (o ownSummaries) Summaries(ctx context.Context, _ ledger.Summaries) (ledger.Summaries, error) {
	return o.Ledgers.SharedWith(ctx, o.Me.Node.Public())
}

func (m *mesh) others() []*nodetest.Bench { return m.benches[:3] }

func (m *mesh) adopt(at []*nodetest.Bench, v *meshVault, l *ledgertest.Lane, s ledgertest.Step) {
	for _, b := range at {
		if b != m.me { // the certificate has its vote, which it must remember
			_, err := b.Ledgers.Propose(m.t.Context(), v.ID(), s.Proposal, s.Signed, s.Body)
			must(m.t, err)
		}
		must(m.t, b.Stores().Member.Adopt(v.ID(), ident.PublicKey{}, ledger.Link{Entry: s.Signed, Cert: v.Link(s).Cert, Body: s.Body}))
	}
	l.Advance(s)
}

func (m *mesh) commit(at []*nodetest.Bench, v *meshVault, name string) ledgertest.Step {
	c, lane := v.lane.Commit(name, 1), v.lane.Key.Public()
	c.Refs = ledger.Set{Lane: lane}.With(lane, ident.CID{}, ledger.NewSpans(v.lane.Count)).Full() // needs no earlier segment
	s := v.lane.Finish(c)
	m.adopt(at, v, v.lane, s)
	return s
}

// request has members keep the owner's request to delete a snapshot.
func (m *mesh) request(at []*nodetest.Bench, v *meshVault, s ledgertest.Step) ident.CID {
	request := v.Request(v.Owner, ledger.RequestRelease, s.Entry.CID())
	for _, b := range at {
		must(m.t, b.Ledgers.Request(m.t.Context(), v.ID(), request, ident.Signed{}))
	}
	return request.CID()
}

// release has members keep the request and the certified release of a snapshot.
func (m *mesh) release(at []*nodetest.Bench, v *meshVault, s ledgertest.Step) ident.CID {
	release := v.Release(m.request(at, v, s), s.Segments()...)
	cert, _, err := ledger.NewReleaseCertificate(release, v.Consents(release, v.Charter.Quorum()), v.Charter)
	must(m.t, err)
	for _, b := range at {
		must(m.t, b.Ledgers.Release(m.t.Context(), v.ID(), cert))
	}
	return ident.SumDagCBOR(release)
}

// cost is what some work has asked of the other members.
type cost struct {
	asked  map[ledgerrpc.Verb]int
	vaults int
	bytes  int64
}

func (m *mesh) measure(work func(context.Context) error) cost {
	m.mu.Lock()
	m.asked, m.about = map[ledgerrpc.Verb]int{}, map[ident.CID]bool{}
	m.mu.Unlock()
	m.bytes.Store(0)
	must(m.t, work(m.t.Context()))
	m.mu.Lock()
	defer m.mu.Unlock()
	delete(m.about, ident.CID{})
	return cost{maps.Clone(m.asked), len(m.about), m.bytes.Load()}
}

func (m *mesh) wait(d time.Duration) {
	for _, b := range m.benches {
		b.Clock.Advance(d)
	}
}

// round is the next run through all vaults.
func (m *mesh) round() cost {
	m.wait(pullEvery)
	return m.measure(m.puller.runOnce)
}

// wantIdle checks that catching up comes to one question to each node.
func (m *mesh) wantIdle(when string) {
	m.t.Helper()
	m.round() // what has arrived shows as a change once
	if c := m.round(); !maps.Equal(c.asked, map[ledgerrpc.Verb]int{ledgerrpc.Summaries: 3}) {
		m.t.Errorf("%s an idle round asks for %v", when, c.asked)
	}
}

// Open implements rpc.Opener, and counts bytes.
func (m *mesh) Open(ctx context.Context, node ident.PublicKey, protocol string) (rpc.Stream, error) {
	s, err := m.hosts[3].Open(ctx, node, protocol)
	if err != nil {
		return nil, err
	}
	return countedStream{s, &m.bytes}, nil
}

type countedStream struct {
	rpc.Stream
	bytes *atomic.Int64
}

func (s countedStream) Read(p []byte) (int, error) {
	n, err := s.Stream.Read(p)
	s.bytes.Add(int64(n))
	return n, err
}

func (s countedStream) Write(p []byte) (int, error) {
	s.bytes.Add(int64(len(p)))
	return s.Stream.Write(p)
}
