package holders

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"holdfast/internal/errkind"
	"holdfast/internal/ident"
	"holdfast/p2p"
	"holdfast/p2p/denial"
	"holdfast/p2p/poll"
	"holdfast/vault/replica"
)

// Selector finds the nodes that are up and selects the holders of new shards.
type Selector struct {
	*replica.Replica

	Weights Weights // of the nodes, by the members' audits; see LearnWeights
	survey  *survey // nil before the first search

	// NeedsAll reports whether a commit is safe only with every node, so that none may be passed over. May be nil.
	NeedsAll func() bool
}

// New returns the Selector of an open vault.
func New(rep *replica.Replica) *Selector {
	return &Selector{Replica: rep}
}

// ErrCertificates says that too many operators have let their nodes' certificates expire: what
// is stored can be read, and nothing new is taken.
var ErrCertificates = errkind.New(errkind.Network, "nothing new can be stored until these operators renew their nodes' certificates")

// survey is who was up when the session last looked around. Who goes down afterwards
// is found out by whoever sends to them, and replaced.
type survey struct {
	charter ident.CID // in force when the search began
	sought  p2p.Search
	nodes   []p2p.Node
	err     error
	at      time.Time
	done    chan struct{} // closed when a look that was begun ahead is over; nil if none was
	stop    context.CancelFunc

	roll    *rollCall // nil if every node is waited for
	begun   time.Time
	called  chan struct{} // closed when the roll call is over
	missing bool          // a known node has not answered it
}

// surveyFresh is how long commits of one session rely on one look around.
const surveyFresh = time.Minute

// Prefetch begins to look around while the session does other things.
func (s *Selector) Prefetch() {
	s.Stop()
	ctx, stop := context.WithCancel(context.Background())
	v := survey{charter: s.Charter().CID(), sought: s.sought(), done: make(chan struct{}), stop: stop}
	v.roll, v.begun, v.called = s.newRollCall(v.sought), time.Now(), make(chan struct{})
	s.survey = &v
	go func() {
		defer close(v.called)
		v.missing = v.roll != nil && v.roll.run(ctx)
	}()
	go func() {
		defer close(v.done)
		v.nodes, v.err = s.Host.NodesOf(ctx, v.sought)
		v.at = time.Now()
		<-v.called
	}()
}

// Stop ends a look that nobody will wait for any more.
func (s *Selector) Stop() {
	if s.survey != nil && s.survey.done != nil {
		s.survey.stop()
		<-s.survey.done
	}
	s.survey = nil
}

// nodesAhead returns what was found by a look that was begun ahead, or a little while
// ago.
func (s *Selector) nodesAhead(ctx context.Context) ([]p2p.Node, bool) {
	v := s.survey
	if v == nil || v.charter != s.Charter().CID() {
		return nil, false
	}
	select {
	case <-v.done:
	case <-ctx.Done():
		return nil, false
	}
	v.stop()
	if len(v.sought.Operators) > 0 {
		s.keepContacts(v.sought, v.nodes)
		v.sought = p2p.Search{}
	}
	return v.nodes, v.err == nil && time.Since(v.at) < surveyFresh
}

// FindNodes returns the nodes that are up, and fails at once if they cannot hold
// enough shards of a segment for a commit to be acknowledged. While operators are
// missing, each commit looks anew.
func (s *Selector) FindNodes(ctx context.Context) ([]p2p.Node, error) {
	if nodes, ok := s.nodesPresent(ctx); ok {
		return nodes, nil
	}
	if nodes, ok := s.nodesAhead(ctx); ok && s.operatorsIn(nodes)*s.Share() >= s.Charter().Coded().N {
		return nodes, nil
	}
	s.Stop()
	nodes, missing, err := s.Search(ctx, s.sought())
	if missing > 0 && ctx.Err() == nil {
		nodes, missing, err = s.Search(ctx, s.AllSought()) // one that was only slow is found now
	}
	if err != nil {
		return nil, err
	}
	if expired := s.expiredIn(nodes); missing > 0 && len(expired) > 0 {
		return nil, fmt.Errorf("%w: %s", ErrCertificates, strings.Join(expired, ", "))
	}
	if missing > 0 {
		return nil, fmt.Errorf("%w: more operators needed to store data: %d", poll.ErrTooFewNodes, missing)
	}
	return nodes, nil
}

// Search asks once who is up, and says how many operators are missing.
func (s *Selector) Search(ctx context.Context, q p2p.Search) (nodes []p2p.Node, missing int, err error) {
	nodes, err = s.Host.NodesOf(ctx, q)
	if err != nil && len(nodes) == 0 {
		return nil, s.leastOperators(), denial.Wrap(poll.ErrNetwork, err)
	}
	if err == nil {
		done := make(chan struct{})
		close(done)
		s.keepContacts(q, nodes)
		s.survey = &survey{charter: s.Charter().CID(), nodes: nodes, at: time.Now(), done: done, stop: func() {}}
	}
	return nodes, s.leastOperators() - s.operatorsIn(nodes), nil
}

// hasExpired reports whether a node takes nothing new because its certificate is over: members
// count no new shard that it signs for.
func (s *Selector) hasExpired(n p2p.Node) bool { return n.Certificate.ValidAt(s.Options.Now()) != nil }

// expiredIn names the operators of the charter whose nodes have expired certificates.
func (s *Selector) expiredIn(nodes []p2p.Node) (names []string) {
	for _, n := range nodes {
		if s.Charter().Admits(n.Certificate.Operator) && s.hasExpired(n) && !slices.Contains(names, n.Certificate.Name) {
			names = append(names, n.Certificate.Name)
		}
	}
	slices.Sort(names)
	return names
}

// operatorsIn counts the operators of nodes that the charter admits, and who can be given
// something.
func (s *Selector) operatorsIn(nodes []p2p.Node) int {
	operators := map[ident.PublicKey]bool{}
	for _, n := range nodes {
		if s.Charter().Admits(n.Certificate.Operator) && !s.hasExpired(n) {
			operators[n.Certificate.Operator] = true
		}
	}
	return len(operators)
}
