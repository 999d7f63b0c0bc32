package scenario

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"holdfast/node"
	"holdfast/testnet"
)

// This file holds the rule of what a node has to say of itself in a soak: what is wrong
// with it, by its alerts and at /readyz, until that is mended; and nothing else at any time.

// symptom is how a node names a harm.
type symptom struct {
	category string
	word     string // in the alert
	unready  bool   // it also calls itself not ready
}

// symptoms are those of harms after which a node still answers.
func symptoms() map[testnet.Harm]symptom {
	return map[testnet.Harm]symptom{
		testnet.Wipe:       {"volume", "", true},
		testnet.Fill:       {"space", " free", false},
		testnet.ReadOnly:   {"disk", "read-only", true},
		testnet.Crammed:    {"disk", "left", false},
		testnet.Standstill: {"volume", "stalled", true},
		wrongClock:         {"clock", "", false},
		lostVotes:          {"votes", "this node has lost its votes", false},
	}
}

// complaints are the alerts of a node that concern itself and ask for somebody.
func complaints(s *node.Status) (list []node.Alert) {
	for _, a := range s.Alerts {
		isOfOtherVoters := a.Category == "votes" && !strings.Contains(a.Text, "this node")
		isOfOthers := isOfOtherVoters || a.Category == "margin" || a.Category == "backups"
		if a.Severity != node.Info && !isOfOthers {
			list = append(list, a)
		}
	}
	return list
}

// listenEvery is how often the nodes are asked how they are.
const listenEvery = 2 * time.Second

// listener asks the nodes how they are, again and again, and remembers what those said
// that nothing has befallen.
type listener struct {
	net  *testnet.Network
	stop context.CancelFunc
	done chan struct{}

	mu     sync.Mutex
	harmed map[string]bool // in this season, or before and not yet well
	rotten map[string]bool // have said that shards are damaged
	spoilt map[string]bool // have had shards damaged, in any season
	wrong  error           // the first complaint of one that is well
}

func listen(ctx context.Context, n *testnet.Network) *listener {
	ctx, stop := context.WithCancel(ctx)
	l := &listener{net: n, stop: stop, done: make(chan struct{}), harmed: map[string]bool{}, rotten: map[string]bool{}, spoilt: map[string]bool{}}
	go l.run(ctx)
	return l
}

// end returns when no node is asked any more.
func (l *listener) end() {
	l.stop()
	<-l.done
}

func (l *listener) run(ctx context.Context) {
	defer close(l.done)
	tick := time.NewTicker(listenEvery)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		for _, s := range l.net.Status(ctx) {
			l.hear(s)
		}
	}
}

func (l *listener) hear(s testnet.NodeState) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if s.Status == nil {
		return
	}
	for _, a := range complaints(s.Status) {
		// Nobody reads a shard that no snapshot needs, so a scrub may find its damage seasons later.
		if a.Category == "disk" && strings.Contains(a.Text, "corrupt data") && l.spoilt[s.Name] {
			l.rotten[s.Name] = true
			continue
		}
		if l.harmed[s.Name] || l.wrong != nil {
			continue
		}
		l.wrong = fmt.Errorf("%w: %s, which nothing has befallen, says: %s: %s", ErrBroken, s.Name, a.Category, a.Text)
	}
}

// harm is called before a node is harmed, and well when all of them are as they should be.
func (l *listener) harm(name string, how testnet.Harm) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.harmed[name] = true
	if how == testnet.Corrupt {
		l.spoilt[name], l.rotten[name] = true, false
	}
}

func (l *listener) well() {
	l.mu.Lock()
	defer l.mu.Unlock()
	clear(l.harmed)
	clear(l.rotten)
}

func (l *listener) saysRotten(name string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.rotten[name]
}

// heard returns the first complaint without a reason.
func (l *listener) heard() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.wrong
}

// named waits until a node says what is wrong with it.
func (s *soak) named(ctx context.Context, name string, how testnet.Harm) error {
	sign, ok := symptoms()[how]
	if !ok {
		return nil
	}
	began := time.Now()
	last, err := s.expect(ctx, func() (string, bool) {
		status, err := node.Ask(ctx, s.Net.NodeDir(name))
		if err != nil {
			return err.Error(), false
		}
		text, ready, err := s.Net.Readyz(ctx, name)
		if err != nil {
			return err.Error(), false
		}
		for _, a := range complaints(&status) {
			aboutDisk := sign.category == "disk" && a.Category == "volume" // where the disk had the volume closed
			if (a.Category == sign.category || aboutDisk) && strings.Contains(a.Text, sign.word) && strings.Contains(text, a.Text) && ready != sign.unready {
				return a.Text, true
			}
		}
		return text, false
	})
	if err != nil {
		return fmt.Errorf("%w: %s does not say that it has met %s: %w: %s", ErrBroken, name, how, err, last)
	}
	s.note("%s says so, after %v: %s", name, time.Since(began).Round(100*time.Millisecond), shorten(last))
	return nil
}

// rotNamed waits until the nodes whose shards were damaged have said so.
func (s *soak) rotNamed(ctx context.Context) error {
	for name := range s.rotten {
		if _, err := s.expect(ctx, func() (string, bool) { return "", s.listener.saysRotten(name) }); err != nil {
			return fmt.Errorf("%w: %s does not say that its shards are damaged: %w", ErrBroken, name, err)
		}
	}
	clear(s.rotten)
	return nil
}

// shorten leaves of what a program says what fits into a line.
func shorten(text string) string {
	text = strings.Join(strings.Fields(text), " ")
	return strings.ToValidUTF8(text[:min(len(text), 300)], "")
}

// allWell waits until every node that is there has nothing to complain of.
func (s *soak) allWell(ctx context.Context) error {
	began := time.Now()
	last, err := s.expect(ctx, func() (string, bool) {
		// A scrub can still find damage in shards that no snapshot needs.
		if err := s.clearQuarantines(ctx); err != nil {
			return err.Error(), false
		}
		for _, name := range s.nodes {
			status, err := node.Ask(ctx, s.Net.NodeDir(name))
			if err != nil {
				return name + ": " + err.Error(), false
			}
			if list := complaints(&status); len(list) > 0 || status.State != node.StateServing {
				return fmt.Sprintf("%s: %s %v", name, status.State, list), false
			}
			text, ready, err := s.Net.Readyz(ctx, name)
			if err != nil || !ready || s.voters == soakNodes && strings.Contains(text, "[-]") {
				return fmt.Sprintf("%s: %v %s", name, err, text), false
			}
		}
		return "", true
	})
	if err != nil {
		return fmt.Errorf("%w: all is mended, and not every node says so: %w: %s", ErrBroken, err, last)
	}
	s.note("every node says that all is well, after %v", time.Since(began).Round(100*time.Millisecond))
	s.listener.well()
	return nil
}

// expect waits for a condition, as long as there is hope, and returns what was said last.
func (s *soak) expect(ctx context.Context, ok func() (string, bool)) (string, error) {
	for p := newPatience(); ; pause(ctx) {
		said, done := ok()
		switch {
		case done:
			return said, nil
		case ctx.Err() != nil:
			return said, ctx.Err()
		case !p.lasts():
			return said, fmt.Errorf("not after %v", stall)
		}
	}
}

// clearQuarantines removes what nodes have put aside as damaged, which is for their
// operators to do.
func (s *soak) clearQuarantines(ctx context.Context) error {
	for _, name := range s.nodes {
		aside, err := filepath.Glob(filepath.Join(s.Net.NodeDir(name), "volume", "quarantine", "*"))
		if err != nil {
			return err
		}
		for _, path := range aside {
			if err := os.RemoveAll(path); err != nil {
				return err
			}
		}
		if len(aside) > 0 {
			s.note("%d damaged files of %s are removed", len(aside), name)
		}
	}
	return ctx.Err()
}
