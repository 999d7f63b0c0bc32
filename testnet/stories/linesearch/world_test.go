//go:build slow

package linesearch

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"sync"
	"time"

	"holdfast/internal/dev/virtualnet"
	"holdfast/testnet/stories/streettest"
)

type shop = streettest.Shop

const (
	offer = "2GB"
	// firstBystander is the first shop that neither is the owner nor drains.
	firstBystander = 2
	// dripRate is half of what the protocol's deadlines allow, in bytes a second.
	dripRate = 2 << 10
	// relaysSettle is ample time for a slow shop to join, and for a closed one to find that out and to reserve at relays.
	relaysSettle = 3 * time.Minute
)

// world is a story while it is played.
type world struct {
	*streettest.Street
	story
	noise *rand.ChaCha8

	owner    *shop
	owners   []*shop          // the shops that have a vault
	vaults   map[*shop]string // their IDs
	kits     map[*shop]string // their kits' files
	newcomer *shop            // the latest
	friend   *friendShop
	film     []byte // the S3 object

	wasCommitCut bool // a gateway has said that it has stopped before its commit

	op       string            // the name of the present operation
	troubled *shop             // during it; may be nil
	timed    measurement       // of it
	grudges  map[[2]*shop]bool // members and the holders that they were found to wrong
	excused  map[*shop]bool    // the shops that have had any trouble; true unless it was only an outage
}

func newWorld(s *streettest.Street, drawn story) *world {
	w := &world{
		Street: s, story: drawn, noise: rand.NewChaCha8([32]byte{byte(drawn.seed)}),
		vaults: map[*shop]string{}, kits: map[*shop]string{}, excused: map[*shop]bool{}, grudges: map[[2]*shop]bool{},
	}
	w.owner = s.Found(offer, drawn.lines[:drawn.shops]...)[0]
	if drawn.hasRelays() || drawn.longestTrip() > 0 {
		time.Sleep(relaysSettle)
	}
	w.createVault(w.owner)
	return w
}

// arrive connects the next machine.
func (w *world) arrive() *shop { return w.Add(w.lines[len(w.Shops)]) }

// nodes returns the shops whose node runs.
func (w *world) nodes() (all []*shop) {
	for _, s := range w.Shops {
		if s.HasNode() {
			all = append(all, s)
		}
	}
	return all
}

func (w *world) createVault(s *shop) {
	w.kits[s] = s.Path("kit.txt")
	w.learnVault(s, func() { w.command(s, nil, "vault", "create", "books", "--kit", w.kits[s], "--yes", "--no-paper") })
	w.owners = append(w.owners, s)
}

// learnVault notes the vault that a shop's node gains.
func (w *world) learnVault(s *shop, create func()) {
	known := map[string]bool{}
	for _, v := range s.NodeStatus().Vaults {
		known[v.Vault] = true
	}
	create()
	for _, v := range s.NodeStatus().Vaults {
		if !known[v.Vault] {
			w.vaults[s] = v.Vault
			return
		}
	}
	w.Fatalf("the node of %s has no new vault", s.Name)
}

func (w *world) random(size int) []byte {
	data := make([]byte, size)
	_, err := w.noise.Read(data)
	w.Must(err)
	return data
}

// write adds a file of noise to those that a shop backs up.
func (w *world) write(s *shop, name string, size int) {
	w.Must(os.MkdirAll(s.Path("files"), 0o700))
	w.Must(os.WriteFile(s.Path("files", name), w.random(size), 0o600))
}

// forget empties a shop's cache, so that it must read from the nodes.
func (w *world) forget(s *shop) { w.Must(os.RemoveAll(s.Home().Cache)) }

// quickly lifts the lines' limits for work that is not timed, since waiting costs CPU time.
func (w *world) quickly(work func()) {
	for _, s := range w.Shops {
		s.Machine.SetLine(virtualnet.Line{Delay: s.Line.Delay, Closed: s.Line.Closed})
	}
	work()
	for _, s := range w.Shops {
		s.Machine.SetLine(s.Line)
	}
}

// strike begins a trouble, and returns what ends it. An outage is waited out.
func (w *world) strike(t trouble) (end func()) {
	s := w.Shops[t.shop]
	w.troubled, w.excused[s] = s, w.excused[s] || t.kind != outage
	set := func(on bool) {
		switch {
		case t.kind == outage:
			s.Machine.SetCut(on)
		case t.kind == hangs:
			s.Machine.SetHangs(on)
		case on:
			s.Machine.SetLine(virtualnet.Line{Up: dripRate, Down: dripRate, Delay: s.Line.Delay, Closed: s.Line.Closed})
		default:
			s.Machine.SetLine(s.Line)
			time.Sleep(s.Machine.Backlog()) // what is queued still drips
		}
	}
	during, cancel := context.WithCancel(w.Context())
	due := w.sent() + t.after
	var striking sync.WaitGroup
	striking.Go(func() {
		for w.sent() < due && during.Err() == nil {
			time.Sleep(50 * time.Millisecond)
		}
		set(true)
		defer set(false)
		if t.kind == outage {
			time.Sleep(t.lasts)
		} else {
			<-during.Done()
		}
	})
	return func() { cancel(); striking.Wait() }
}

// close stops the friend's service, and keeps the nodes' logs if that is asked for.
func (w *world) close() {
	if w.friend != nil {
		w.friend.stop()
	}
	if *keepLogs == "" {
		return
	}
	w.Must(os.MkdirAll(*keepLogs, 0o700))
	for _, s := range w.Shops {
		if log, err := os.ReadFile(s.Path("node.log")); err == nil {
			w.Must(os.WriteFile(filepath.Join(*keepLogs, fmt.Sprintf("%d-%s.log", w.seed, s.Name)), log, 0o600))
		}
	}
}
