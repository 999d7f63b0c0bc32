//go:build slow

package evict

import (
	"context"
	"errors"
	"os"
	"sync"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/leaktest"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/node/members"
	"holdfast/node/nodeconfig"
	"holdfast/node/nodetest"
	"holdfast/p2p/notice/eviction"
	"holdfast/store"
)

const day = 24 * time.Hour

func TestMain(m *testing.M) {
	effort.InMemory()
	os.Exit(leaktest.Run(m))
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// conduct is how the other members answer.
type conduct int

const (
	honest conduct = iota
	silent
	boasting // of entries that do not exist
)

// world is a member with two shards of a vault, and the other three members.
type world struct {
	*nodetest.Stocked
	*Evictor
	t       *testing.T
	running time.Duration
	doubt   error
	others  conduct
	unseen  [][]byte // links of the device's lane that only the other members have

	mu    sync.Mutex
	heard map[ident.PublicKey]eviction.Notice
}

func newWorld(t *testing.T) *world {
	w := &world{Stocked: nodetest.NewStocked(t), t: t, heard: map[ident.PublicKey]eviction.Notice{}}
	w.Shelf.Policy = nodetest.Policy(t, nodeconfig.Config{}, w.Clock.Now)
	w.Shelf.Policy.Evictions = func(vault ident.CID) eviction.Notice { return w.Of(vault).Notice() }
	w.restart()
	return w
}

func (w *world) restart() {
	b := w.Bench
	w.running = 0
	w.Evictor = Open(Config{
		Dir: b.Home, Self: b.Keys.Cert.Node, Volume: b.Volume, Log: b.Log, Now: b.Clock.Now,
		Charters: &members.Charters{Volume: b.Volume, Witnesses: &nodetest.CharterWitnesses{}, Log: b.Log},
		At:       func(node ident.PublicKey) Member { return other{w, node} },
		Doubt:    func() error { return w.doubt }, Running: func() time.Duration { return w.running },
	})
}

// pass lets the node run for a time, and then work once.
func (w *world) pass(d time.Duration) {
	w.t.Helper()
	w.running += d
	w.Clock.Advance(d)
	must(w.t, errors.Join(w.Follow(w.t.Context()), w.Sweep(w.t.Context())))
}

func (w *world) order(action Action) error {
	_, err := w.Obey(w.t.Context(), Order{action, w.Vault.ID()})
	return err
}

// evict goes through the notice, and confirms.
func (w *world) evict() {
	w.t.Helper()
	must(w.t, w.order(GiveNotice))
	w.pass(ledger.Notice)
	must(w.t, w.order(Confirm))
	w.pass(0)
}

func (w *world) stage() Stage { return w.Of(w.Vault.ID()).Stage }

// write certifies an entry, which this node may miss.
func (w *world) write(step ledgertest.Step, isSeen bool) {
	w.t.Helper()
	link, err := w.Vault.Link(step).Encode()
	must(w.t, err)
	if isSeen {
		must(w.t, w.Ledgers.Adopt(w.t.Context(), w.Vault.ID(), link, step.Body))
	} else {
		w.unseen = append(w.unseen, link)
	}
	w.Lane.Advance(step)
}

// count returns how many of the two shards are on the shelf, and in the trash.
func (w *world) count() (shelf, trash int) {
	for key := range w.Kept {
		if w.Has(key) {
			shelf++
		} else if _, err := w.Stores().Shelf.Discarded(w.t.Context(), key); !errors.Is(err, store.ErrNotFound) {
			trash++
		}
	}
	return shelf, trash
}

func (w *world) want(stage Stage, shelf, trash int) {
	w.t.Helper()
	if s, d := w.count(); w.stage() != stage || s != shelf || d != trash {
		w.t.Fatalf("stage %q with %d on the shelf and %d in the trash; want %q, %d and %d", w.stage(), s, d, stage, shelf, trash)
	}
}

// other is another member.
type other struct {
	*world
	node ident.PublicKey
}

func (o other) Heads(_ context.Context, vault ident.CID, nonce [16]byte) (ident.Signed, error) {
	head := ledger.LaneHead{Lane: o.Lane.Key.Public(), Height: o.Lane.Height, Entry: o.Snapshot.Entry.CID()}
	if o.others == boasting {
		head.Height += 1000
	}
	for _, m := range o.Vault.Members {
		if m.Node.Public() == o.node && o.others != silent {
			return ledger.SignHeads(m.Vote, ledger.Heads{
				Vault: vault, Charter: vault, Nonce: nonce, Operator: m.Operator.Public(), Clock: ledger.Millis(ledgertest.Start()), Lanes: []ledger.LaneHead{head},
			})
		}
	}
	return ident.Signed{}, nodetest.ErrNoAnswer
}

func (o other) Links(_ context.Context, vault ident.CID, lane ident.PublicKey, from int64, limit int) ([][]byte, error) {
	all, err := o.Stores().Member.Links(vault, lane, 1, 1000)
	if o.others == boasting {
		return all[:1], err // a true certificate, of another height
	}
	all = append(all, o.unseen...)[from-1:]
	return all[:min(limit, len(all))], err
}

func (o other) Evicting(_ context.Context, _ ident.CID, n eviction.Notice) error {
	if o.others == silent {
		return nodetest.ErrNoAnswer
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	o.heard[o.node] = n
	return nil
}
