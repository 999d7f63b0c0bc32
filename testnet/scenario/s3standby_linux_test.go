//go:build slow

package scenario

import (
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/testnet"
)

// Clients race at a writer and two standbys, while the writer is stopped and frozen; with -faults it is also killed.
// What they saw is linearizable.
func TestS3HistoriesWithStandbys(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	s := newPairStory(t)
	s.round(s.stopWriter)
	s.round(s.freezeWriter)
	for range *faults {
		s.round(s.killWriter)
		s.round(s.stopWriter)
		s.round(s.freezeWriter)
	}
	for _, h := range s.histories {
		h.readAll()
		h.check()
	}
	for _, path := range s.acknowledged {
		s.read(path, false)
	}
	other := s.machines[(s.writer+1)%len(s.machines)]
	r, err := other.Run(t.Context(), "bucket", "rewind", "shop", "--to", "1s", "--yes")
	if wantCode(t, r, err, exitNoRight); !strings.Contains(r.String(), "is a standby") {
		t.Errorf("a rewind at a standby: %s", r)
	}
	r, err = other.Run(t.Context(), "s3", "key", "remove", "test")
	wantCode(t, r, err, 0)
	if a := s.send(http.MethodGet, s.acknowledged[0], nil, nil); a.status != http.StatusForbidden {
		t.Errorf("a key that was removed at a standby gets %d", a.status)
	}
	// Each machine has its own file of tokens, so the writer would not hear of this.
	r, err = other.Run(t.Context(), "ipfs", "token", "add", "pins")
	wantCode(t, r, err, 0)
	r, err = other.Run(t.Context(), "ipfs", "token", "remove", "pins")
	if wantCode(t, r, err, exitNoRight); !strings.Contains(r.String(), "on the machine whose gateway writes") {
		t.Errorf("a removal from a file that the writer does not read: %s", r)
	}
}

func TestANewPairAfterATheftHasNoOldKeys(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	w := newWorld(t, Config{Network: testnet.Config{Nodes: 4}, Code: "2/4"})
	dir, first, second := t.TempDir(), w.Machine, w.Machine
	first.Dir, second.Dir = t.TempDir(), t.TempDir()
	old, next, keys := filepath.Join(dir, "old.txt"), filepath.Join(dir, "next.txt"), "--keys="+filepath.Join(dir, "keys.toml")
	run := func(m Machine, args ...string) string {
		r, err := m.Run(t.Context(), args...)
		wantCode(t, r, err, 0)
		return r.String()
	}
	refused, err := w.Machine.Run(t.Context(), "s3", "pair", "export", old, "--phrase-file", w.Kit)
	wantCode(t, refused, err, exitUsage)
	if !strings.Contains(refused.String(), "HOLDFAST_HOME") {
		t.Errorf("an export at the machine that has made the vault: %s", refused)
	}
	run(first, "s3", "pair", "export", old, keys, "--phrase-file", w.Kit, "--device", "pair")
	run(second, "s3", "pair", "join", old, keys)
	run(first, "s3", "key", "add", "stolen")
	run(w.Machine, "vault", "device", "revoke", "pair", "--phrase-file", w.Kit)
	run(first, "s3", "pair", "export", next, keys, "--phrase-file", w.Kit, "--device", "next")
	r, _ := second.Run(t.Context(), "s3", "pair", "join", next, keys)
	folder := regexp.MustCompile(`move (.+?) away`).FindStringSubmatch(r.String())
	if folder == nil {
		t.Fatalf("a join at the revoked machine: %s", r)
	}
	must(t, os.Rename(folder[1], filepath.Join(dir, "revoked")))
	run(second, "s3", "pair", "join", next, keys)
	if list := run(first, "s3", "key", "list") + run(second, "s3", "key", "list"); strings.Contains(list, "stolen") {
		t.Errorf("the new pair has the old key: %s", list)
	}
}

const (
	exitUsage   = 64
	exitNoRight = 13
)

// pairStory has three machines of one device.
type pairStory struct {
	*killStory
	machines []Machine
	gateways []*gateway
	writer   int
}

func newPairStory(t *testing.T) *pairStory {
	s := &pairStory{killStory: &killStory{
		World:        newWorld(t, Config{Network: testnet.Config{Nodes: 4}, Code: "2/4"}),
		bucketClient: &bucketClient{t: t, http: &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: 8}, Timeout: stall / 2}},
		random:       rand.New(rand.NewPCG(newSeed(t), 41)),
	}}
	t.Cleanup(s.http.CloseIdleConnections)
	dir := t.TempDir()
	file, keys := filepath.Join(dir, "pair.txt"), "--keys="+filepath.Join(dir, "keys.toml")
	r, err := s.Machine.Run(t.Context(), "s3", "pair", "export", file)
	wantCode(t, r, err, exitNoRight) // its right is full
	for _, args := range [][]string{{"export", "--phrase-file", s.Kit, "--device", "pair"}, {"join"}, {"join"}} {
		s.Machine.Dir = t.TempDir()
		r, err := s.Machine.Run(t.Context(), append([]string{"s3", "pair", args[0], file, keys}, args[1:]...)...)
		wantCode(t, r, err, 0)
		s.machines, s.gateways = append(s.machines, s.Machine), append(s.gateways, nil)
	}
	s.addKey()
	for i := range s.machines {
		s.start(i)
	}
	s.awaitSuccessor("the start", time.Now(), -1)
	s.await("the bucket is created", func() bool {
		a := s.send(http.MethodPut, "", nil, nil)
		return a.status == http.StatusOK || a.status == http.StatusConflict
	})
	return s
}

func (s *pairStory) start(i int) {
	s.gateways[i] = startGateway(s.t, s.machines[i], "", "serve", "s3", "--standby", "--listen", "127.0.0.1:0")
}

// awaitSuccessor finds the writer as a load balancer would. From then on the racers ask all gateways again.
func (s *pairStory) awaitSuccessor(what string, began time.Time, old int) {
	wait(s.t, "a writer after "+what, func() bool {
		for i, g := range s.gateways {
			if i != old && s.ready(g) == http.StatusOK {
				s.writer = i
				s.gateway.Store(g)
				return true
			}
		}
		return false
	})
	s.t.Logf("a gateway was ready %v after %s", time.Since(began).Round(10*time.Millisecond), what)
	s.rivals.Store(new(slices.Clone(s.gateways)))
}

func (s *pairStory) ready(g *gateway) int {
	if endpoint := g.endpoint.Load(); endpoint != nil {
		if r, err := s.http.Get(*endpoint + "/_readyz"); err == nil {
			defer r.Body.Close()
			return r.StatusCode
		}
	}
	return 0
}

func (s *pairStory) signalWriter(what string, signal syscall.Signal) (old int) {
	for _, g := range s.gateways {
		g.await(s.t, "every gateway has started", func() bool { return s.ready(g) != 0 })
	}
	old, began := s.writer, time.Now()
	must(s.t, s.gateways[old].cmd.Process.Signal(signal))
	s.rivals.Store(new(slices.Delete(slices.Clone(s.gateways), old, old+1)))
	s.awaitSuccessor(what, began, old)
	return old
}

func (s *pairStory) stopWriter() { s.restart(s.signalWriter("a clean stop", syscall.SIGTERM)) }

func (s *pairStory) killWriter() { s.restart(s.signalWriter("a kill", syscall.SIGKILL)) }

func (s *pairStory) restart(i int) {
	<-s.gateways[i].ended
	s.start(i)
}

func (s *pairStory) freezeWriter() {
	old := s.gateways[s.signalWriter("a freeze", syscall.SIGSTOP)]
	s.write("while the old writer is frozen")
	answer := make(chan s3Answer)
	go func() { answer <- s.sendTo(old, http.MethodGet, s.acknowledged[len(s.acknowledged)-1], nil, nil) }()
	must(s.t, old.cmd.Process.Signal(syscall.SIGCONT))
	if a := <-answer; a.definite() || s.ready(old) != http.StatusServiceUnavailable {
		s.t.Errorf("the old writer answers %d: %s", a.status, a.body)
	}
}
