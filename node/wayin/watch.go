package wayin

import (
	"context"
	"log/slog"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"

	"holdfast/internal/bg"
	"holdfast/internal/fan"
	"holdfast/internal/ident"
	"holdfast/internal/pace"
	"holdfast/p2p"
)

// Network is what a watch needs of the node's host.
type Network interface {
	DialBack(ctx context.Context, node ident.PublicKey, ports []uint16) (p2p.DialBack, error)
	Known() []p2p.Node
	Addrs() []string
}

// Config says whom to ask, and how often.
type Config struct {
	Network  Network
	Operator ident.PublicKey           // the node's own, whose other nodes are asked last
	Every    time.Duration             // between two questions while others get through
	Now      func() time.Time          // also the host's
	Changed  func(ctx context.Context) // is told when the state changes; optional
	Log      *slog.Logger

	// Relays returns the relays at which the node holds a reservation, and UseRelays is told whether it
	// needs any. Both are optional.
	Relays    func() []ident.PublicKey
	UseRelays func(wanted bool)

	// SetClosed is told in which address families others cannot dial the node. Optional.
	SetClosed func(p2p.Families)
}

// How often the watch asks, and how many.
const (
	DefaultEvery = time.Hour
	again        = time.Minute     // while others do not get through, and before a node counts as shut that was open
	confirmEvery = 2 * time.Minute // one node is asked whether the verdict still holds
	lookEvery    = 5 * time.Second
	lately       = 15 * time.Minute // those that were met since then are asked first
	answers      = 3                // that are wanted
	tries        = 2 * answers
	askLimit     = 10 * time.Second
)

// Watch asks by itself. Its report may be read at any time.
type Watch struct {
	Config
	Loop *bg.Loop

	asking fan.LongLock // one question at a time

	mu    sync.Mutex
	last  Report    // what was said last
	stand Report    // what counts: one failure after a success does not yet
	since time.Time // when the state began

	confirmed time.Time // when one node last agreed
}

// New makes a watch, which begins when its loop is run.
func New(c Config) *Watch {
	w := &Watch{Config: c}
	w.Loop = bg.NewLoop("ask others to dial this node", min(lookEvery, c.Every), w.look, bg.AtOnce(), bg.Log(c.Log))
	return w
}

// Report returns what counts now, and since when the state is as it is.
func (w *Watch) Report() (Report, time.Time) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.stand, w.since
}

// Shut reports whether no other node gets through to this one.
func (w *Watch) Shut() bool {
	r, _ := w.Report()
	return r.State() == Shut
}

// look asks if it is time to.
func (w *Watch) look(ctx context.Context) error {
	if w.due() || !w.confirm(ctx) {
		w.Ask(ctx)
	}
	return nil
}

// confirm asks one node now and then, and returns false if its answer differs from the verdict. A port may
// open or close while all connections go on.
func (w *Watch) confirm(ctx context.Context) bool {
	now := w.Now()
	w.mu.Lock()
	last, recent := w.last, min(now.Sub(w.last.Checked), now.Sub(w.confirmed).Abs()) < confirmEvery
	if !recent {
		w.confirmed = now
	}
	w.mu.Unlock()
	if recent {
		return true
	}
	nodes := w.Network.Known()
	if open := slices.DeleteFunc(slices.Clone(nodes), func(n p2p.Node) bool { return len(n.Via) > 0 }); len(open) > 0 && len(last.Relays) > 0 {
		nodes = open // the others would be asked over a circuit, and refuse
	}
	w.asking.Lock()
	defer w.asking.Unlock()
	one := Report{Told: last.Told, Relays: last.Relays}
	w.askAll(ctx, &one, nodes, 1)
	return last.agrees(one)
}

func (w *Watch) due() bool {
	told, relays := w.told(), w.relays()
	w.mu.Lock()
	defer w.mu.Unlock()
	age := w.Now().Sub(w.last.Checked)
	switch {
	case !slices.Equal(told, w.last.Told), !slices.Equal(relays, w.last.Relays), age < 0, age >= w.Every, w.stand.Asked == 0:
		return true
	}
	steady := w.last.State() == Open || w.last.State() == Relayed || w.last.onlyIPv6()
	return !steady && age >= again
}

// told returns the addresses that the node tells others, without its name.
func (w *Watch) told() []string {
	all := w.Network.Addrs()
	for i, a := range all {
		all[i], _, _ = strings.Cut(a, "/p2p/")
	}
	return all
}

// relays returns the node's relays with the names of their operators.
func (w *Watch) relays() (out []Relay) {
	if w.Relays == nil {
		return nil
	}
	keys := w.Relays()
	if len(keys) == 0 {
		return nil
	}
	for _, n := range w.Network.Known() {
		if slices.Contains(keys, n.Certificate.Node) {
			out = append(out, Relay{n.Certificate.Node, n.Certificate.Name})
		}
	}
	return out
}

// Ask asks now, and returns what was said.
func (w *Watch) Ask(ctx context.Context) Report {
	w.asking.Lock()
	defer w.asking.Unlock()
	r := Report{Told: w.told(), Relays: w.relays()}
	if stand, _ := w.Report(); slices.Equal(stand.Told, r.Told) {
		r.Closed = stand.Closed // those who are asked now may lack that family
	}
	w.askAll(ctx, &r, w.Network.Known(), answers)
	if r.Checked = w.Now(); ctx.Err() == nil {
		w.take(ctx, r)
	}
	return r
}

// askAll asks as many nodes at once as answers are wanted, and others for those that say nothing.
func (w *Watch) askAll(ctx context.Context, r *Report, nodes []p2p.Node, wanted int) {
	ports, err := p2p.ListenPorts(r.Told)
	if err != nil || len(ports) == 0 {
		return
	}
	ports = ports[:min(len(ports), p2p.MaxPorts)]
	whom, others := choose(nodes, w.Operator, w.Now())
	r.Others = others
	for len(whom) > 0 && r.Asked < wanted {
		some := whom[:min(len(whom), wanted-r.Asked)]
		whom = whom[len(some):]
		said := make(chan p2p.DialBack, len(some))
		var all sync.WaitGroup
		for _, node := range some {
			all.Go(func() {
				ctx, cancel := pace.Within(ctx, askLimit)
				defer cancel()
				answer, err := w.Network.DialBack(ctx, node, ports)
				if err != nil {
					w.Log.Debug("dial-back", "peer", node.Short(), "error", err)
					return
				}
				said <- answer
			})
		}
		all.Wait()
		close(said)
		for answer := range said {
			r.add(answer)
		}
	}
}

// choose draws whom to ask: one node of each operator, from each subnet in turn, those of others
// before this node's own. It returns how many other operators there are.
//
// Who greets more often than others is asked no sooner: a few that lie would else shut every node.
func choose(nodes []p2p.Node, own ident.PublicKey, now time.Time) (whom []ident.PublicKey, others int) {
	nodes = slices.DeleteFunc(slices.Clone(nodes), func(n p2p.Node) bool { return n.Seen.IsZero() })
	rand.Shuffle(len(nodes), func(i, j int) { nodes[i], nodes[j] = nodes[j], nodes[i] })
	met := func(n p2p.Node) bool { return now.Sub(n.Seen) < lately }
	without := func(drop func(p2p.Node) bool) []p2p.Node {
		return p2p.InTurns(slices.DeleteFunc(slices.Clone(nodes), drop), func(n p2p.Node) string { return n.Source })
	}
	nodes = slices.Concat(without(func(n p2p.Node) bool { return !met(n) }), without(met))
	asked := map[ident.PublicKey]bool{}
	var last []ident.PublicKey
	for _, n := range nodes {
		if o := n.Certificate.Operator; o == own {
			last = append(last, n.Certificate.Node)
		} else if !asked[o] {
			asked[o] = true
			whom = append(whom, n.Certificate.Node)
		}
	}
	others = len(whom)
	whom = append(whom, last...)
	return whom[:min(len(whom), tries)], others
}

// take makes a report the one that counts, unless it is the first failure after a success: a
// line that was busy for a moment shuts no node.
func (w *Watch) take(ctx context.Context, r Report) {
	w.mu.Lock()
	was, before := w.stand.State(), w.last.State()
	w.last = r
	if r.State() == Shut && was != Shut && was != Unknown && before != Shut || r.State() == Unknown && was != Unknown {
		w.mu.Unlock()
		return
	}
	w.stand = r
	changed := r.State() != was
	if changed {
		w.since = r.Checked
	}
	w.mu.Unlock()
	if w.SetClosed != nil {
		w.SetClosed(r.Closed)
	}
	if w.UseRelays != nil && r.Asked > 0 {
		w.UseRelays(r.NeedsRelays() && before != Open) // a relay does not drop its nodes over one failure
	}
	if changed && w.Changed != nil {
		w.Changed(ctx)
	}
}
