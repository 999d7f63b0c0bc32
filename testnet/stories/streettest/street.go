package streettest

import (
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"holdfast/internal/dev/virtualnet"
	"holdfast/p2p/libp2ptest"
	"holdfast/vault/local"
)

// Street is a network in memory, and the shops on it.
type Street struct {
	*testing.T
	Net   *virtualnet.Network
	Shops []*Shop
	Dir   string

	gateways []*Gateway // that run
}

// Play runs a story in virtual time. A process can play only one, because libraries keep channels and timers in
// global variables, and those belong to one clock. Package alone gives a test its own process.
func Play(t *testing.T, seed uint64, story func(*Street)) {
	t.Setenv(local.EnvGrace, "")
	libp2ptest.Silence()
	startSignalLoop()
	dir := t.TempDir()
	// Files get the real time. Under a later clock they are at rest, and none is from the future.
	start := time.Now().AddDate(0, 0, 2).Truncate(24 * time.Hour)
	defer watchForStandstill()()
	synctest.Test(t, func(t *testing.T) {
		pass(time.Until(start))
		s := &Street{T: t, Net: virtualnet.New(seed), Dir: dir}
		defer s.close()
		story(s)
	})
}

// pass lets virtual time pass.
func pass(d time.Duration) { time.Sleep(d) } //nolint:forbidigo // under synctest, no real time passes

// startSignalLoop starts the goroutines of os/signal under the real clock. They never rest in a way that synctest sees.
func startSignalLoop() {
	caught := make(chan os.Signal, 1)
	signal.Notify(caught, os.Interrupt)
	signal.Stop(caught)
}

// close stops all gateways and nodes, and lets the last timers of libraries run out.
func (s *Street) close() {
	for len(s.gateways) > 0 {
		ended := s.gateways[0].Stop()
		if s.Failed() {
			s.Logf("a gateway has printed:\n%.4000s", ended.Err)
		}
	}
	for _, shop := range s.Shops {
		shop.Machine.SetHangs(false)
		shop.StopNode()
	}
	pass(time.Hour)
}

// Add connects an empty machine.
func (s *Street) Add(l virtualnet.Line) *Shop {
	name := fmt.Sprint("shop", len(s.Shops)+1)
	shop := &Shop{Name: name, Machine: s.Net.Add(l), Line: l, Dir: filepath.Join(s.Dir, name), street: s}
	s.Must(os.MkdirAll(shop.Dir, 0o700))
	s.Shops = append(s.Shops, shop)
	return shop
}

// Found makes a closed network of new shops, one for each line. Each offers so much disk space, such as "1GB".
func (s *Street) Found(offer string, lines ...virtualnet.Line) (shops []*Shop) {
	for i, l := range lines {
		shops = append(shops, s.Add(l))
		if i == 0 {
			shops[0].enter(offer, "create", "street", "--name", shops[0].Name)
		} else {
			shops[i].Join(shops[0], offer)
		}
	}
	return shops
}

// Await checks a condition at each step of virtual time, and ends the story if it does not hold within the limit.
// It returns how long it has waited.
func (s *Street) Await(what string, step, limit time.Duration, holds func() bool) time.Duration {
	s.Helper()
	began := time.Now()
	for !holds() {
		if time.Since(began) > limit {
			s.Fatalf("waited %v in vain for %s", limit, what)
		}
		pass(step)
	}
	return time.Since(began)
}

// Must ends the story at an error.
func (s *Street) Must(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}
