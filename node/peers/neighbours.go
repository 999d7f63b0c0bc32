package peers

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"holdfast/internal/ident"
	"holdfast/p2p"
)

// Neighbours is what the node last saw of the others: how many are up, and how far
// their clocks are from its own.
type Neighbours struct {
	nodes func(ctx context.Context, most int) ([]p2p.Node, error)
	wake  chan struct{} // somebody wants to know

	// Only Run uses these:
	sampled time.Time // when the last sample was taken; zero if it was cut short
	peak    int       // the highest count since the node was last alone

	mu       sync.Mutex
	count    int
	networks int           // that these are in
	skew     time.Duration // the others' median less ours
}

// NewNeighbours returns one that samples the network by calling nodes with the size of the sample.
func NewNeighbours(nodes func(ctx context.Context, most int) ([]p2p.Node, error)) *Neighbours {
	return &Neighbours{nodes: nodes, wake: make(chan struct{}, 1)}
}

// How often the node looks around, and how long it waits for those that do not
// answer: little while it finds others, then more and more. It costs a greeting of every node
// that holds shards of its vaults, and of so many others at most.
const (
	SampleSize = 128
	lookMin    = 50 * time.Millisecond
	lookAgain  = time.Second // at the earliest, if somebody wants to know
	lookMax    = 5 * time.Minute
	lookLimit  = 10 * time.Second
)

// Sample greets the nodes that hold shards of this node's vaults, and returns up to most others, chosen at
// random.
//
// SPEC: A node compares its clock with a random sample of the network, in which the holders of its vaults are only
// by chance.
// A stranger's vault can name any number of holders.
func Sample(ctx context.Context, some func(ctx context.Context, most int, first ...ident.PublicKey) ([]p2p.Node, error), most int, holders []ident.PublicKey) ([]p2p.Node, error) {
	var greeted sync.WaitGroup
	defer greeted.Wait()
	if len(holders) > 0 {
		greeted.Go(func() { _, _ = some(ctx, 0, holders...) })
	}
	return some(ctx, most)
}

// Run looks around until ctx ends.
func (n *Neighbours) Run(ctx context.Context) error {
	wait, routine := lookMin, false
	for {
		if confirmed := routine && n.spotCheck(ctx); !confirmed && n.look(ctx, min(4*wait, lookLimit)) {
			wait = lookMin
		}
		routine = n.pause(ctx, wait) && wait == lookMax
		if err := ctx.Err(); err != nil {
			return err
		}
		wait = min(2*wait, lookMax)
	}
}

// pause waits, and reports whether all of the time has passed. Refresh and ctx end it early.
func (n *Neighbours) pause(ctx context.Context, wait time.Duration) bool {
	timer, soon := time.NewTimer(wait), time.NewTimer(min(wait, lookAgain))
	defer timer.Stop()
	defer soon.Stop()
	var wake chan struct{} // not before soon
	for {
		select {
		case <-ctx.Done():
			return false
		case <-timer.C:
			return true
		case <-soon.C:
			wake = n.wake
		case <-wake:
			return false
		}
	}
}

// Refresh has the node look around soon, so that what it says next is new.
func (n *Neighbours) Refresh() {
	select {
	case n.wake <- struct{}{}:
	default:
	}
}

// look asks once, and reports whether others were found.
func (n *Neighbours) look(ctx context.Context, limit time.Duration) bool {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	nodes, err := n.nodes(ctx, SampleSize)
	n.sampled = time.Time{}
	if err == nil {
		n.sampled = time.Now()
	}
	skew, networks := agreedSkew(nodes)
	n.mu.Lock()
	defer n.mu.Unlock()
	// Networks count first: one alone could answer with many nodes once, and let all later looks run out of time.
	if err != nil && cmp.Or(networks-n.networks, len(nodes)-n.count) <= 0 {
		return false // not all were asked
	}
	more := n.grew(len(nodes))
	n.count, n.networks, n.skew = len(nodes), networks, skew
	return more
}

// grew notes a new count, and reports whether the node is still finding others. In a large network
// the count varies by chance, with the dead nodes that are drawn; to hurry at every rise would
// keep the node greeting without a pause.
func (n *Neighbours) grew(count int) bool {
	before := n.count
	if n.peak > smallNetwork {
		before = n.peak + n.peak/8
	}
	if n.peak = max(n.peak, count); count == 0 {
		n.peak = 0
	}
	return count > before
}

// agreedSkew is how far the others' clocks are ahead, and how many networks they are in.
//
// SPEC: The clock is off if the median of the operators, and more than half of the subnets, put it over 10 minutes
// ahead or behind.
// Otherwise operators that were made up on one machine could stop audits, repair and deletions at every node.
func agreedSkew(nodes []p2p.Node) (skew time.Duration, networks int) {
	operators := medianSkew(nodes)
	if len(nodes) == 0 {
		return operators, 0
	}
	of := mediansBy(nodes, func(one p2p.Node) string { return one.Source })
	slices.Sort(of)
	// More than half of the networks are at least so far ahead, or behind.
	ahead, behind := max(of[(len(of)-1)/2], 0), min(of[len(of)/2], 0)
	return max(behind, min(operators, ahead)), len(of)
}

// medianSkew is the median of what operators say. Each has one say, however many nodes there are of
// his.
func medianSkew(nodes []p2p.Node) time.Duration {
	return median(mediansBy(nodes, func(n p2p.Node) ident.PublicKey { return n.Certificate.Operator }))
}

func mediansBy[K comparable](nodes []p2p.Node, who func(p2p.Node) K) []time.Duration {
	skews := map[K][]time.Duration{}
	for _, n := range nodes {
		k := who(n)
		skews[k] = append(skews[k], n.Skew)
	}
	var of []time.Duration
	for _, one := range skews {
		of = append(of, median(one))
	}
	return of
}

// median is the lower one of two; 0 of none. It sorts the list.
func median(list []time.Duration) time.Duration {
	if len(list) == 0 {
		return 0
	}
	slices.Sort(list)
	return list[(len(list)-1)/2]
}

// Seen returns how many nodes answered last, and how far their clocks are ahead of this one.
func (n *Neighbours) Seen() (count int, skew time.Duration) {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.count, n.skew
}
