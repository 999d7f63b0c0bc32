//go:build slow

package linesearch

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"maps"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"holdfast"
	"holdfast/internal/concern"
	"holdfast/offsite/friend"
	"holdfast/offsite/remote"
	"holdfast/snapshot"
	"holdfast/testnet/stories/streettest"
)

// operation times its work with world.measure, compares the bytes, and returns what the lines had to carry.
type operation struct {
	name          string
	run           func(*world) load
	bearsSickNode bool // it must succeed while a node hangs or drips
}

// operations returns all of them in their order. Each works on what the earlier ones have left.
func operations() []operation {
	return []operation{
		{"backup", (*world).backUp, true},
		{"all-backups", (*world).backUpAtOnce, true},
		{"restore", (*world).restore, true},
		{"check", (*world).check, false},
		{"put", (*world).put, true},
		{"get", (*world).get, true},
		{"drain", (*world).drain, false},
		{"repair", (*world).repair, false},
		{"move", (*world).move, false},
		{"copy", (*world).copyToFriend, true},
		{"recover", (*world).recoverFromFriend, false},
	}
}

// The exit codes that can be right.
const (
	exitBelowTarget = 4
	exitStillVotes  = 7
	exitStepIsLeft  = 8
)

func (w *world) backUp() load {
	w.write(w.owner, "photos", w.files)
	w.measure(func() { w.command(w.owner, w.ifTroubled(exitBelowTarget), "backup", w.owner.Path("files")) })
	l := newLoad()
	l.store(w.owner, w.withoutSick(w.held(w.owner)))
	return l
}

func (w *world) backUpAtOnce() load {
	before := map[*shop]holdings{}
	for _, s := range w.Shops[:w.shops] {
		if s != w.owner {
			w.createVault(s)
		}
		w.write(s, "orders", w.each)
		before[s] = w.held(s)
	}
	writers := slices.DeleteFunc(slices.Clone(w.owners), w.isToBeSick)
	w.measure(func() {
		var all sync.WaitGroup
		for _, s := range writers {
			all.Go(func() {
				w.library(s, func(v *holdfast.Vault) error {
					_, err := v.Backup(s.Context(), []string{s.Path("files")}, nil)
					if w.troubled != nil && errors.Is(err, holdfast.ErrLowMargin) {
						return nil
					}
					return err
				})
			})
		}
		all.Wait()
	})
	l := newLoad()
	for _, s := range writers {
		l.store(s, w.withoutSick(w.held(s).since(before[s])))
	}
	w.quickly(func() {
		for _, s := range writers[1:] { // the next operation restores the owner's
			w.command(s, nil, "restore", "latest", "--target", s.Path("back"))
			w.compareFiles(s, s.Path("back"))
		}
	})
	return l
}

// library works on a shop's vault as a Go program does. Several shops can do that at once.
func (w *world) library(s *shop, work func(*holdfast.Vault) error) {
	v, err := holdfast.Open(s.Context(), "", &holdfast.Options{
		Home: s.Home().Dir, Cache: s.Home().Cache, Warn: func(text string) { w.hear(s, text) },
	})
	if err == nil {
		err = errors.Join(work(v), v.Close())
	}
	if err != nil {
		w.Errorf("%s: %s: %v", w.op, s.Name, err)
	}
}

// withoutSick drops the holdings of a node that can neither take nor give them during the present operation.
func (w *world) withoutSick(h holdings) holdings {
	maps.DeleteFunc(h, func(s *shop, _ int64) bool { return w.isToBeSick(s) })
	return h
}

// reading returns the load of the owner's reading so many bytes of some holdings.
func (w *world) reading(from holdings, bytes int64) load {
	l := newLoad()
	l.gather(w.owner, w.withoutSick(from), bytes)
	return l
}

// dataIn returns the bytes that some shards of the owner's vault hold without redundancy.
func (w *world) dataIn(h holdings) int64 { return h.sum() * int64(w.code().K) / int64(w.code().N) }

func (w *world) restore() load {
	w.forget(w.owner)
	w.measure(func() { w.command(w.owner, nil, "restore", "latest", "--target", w.owner.Path("back")) })
	w.compareFiles(w.owner, w.owner.Path("back"))
	return w.reading(w.held(w.owner), int64(w.files+w.each))
}

func (w *world) check() load {
	w.measure(func() { w.command(w.owner, w.ifTroubled(exitBelowTarget), "check", "--read-data") })
	held := w.held(w.owner)
	return w.reading(held, held.sum())
}

const (
	bucket   = "/films"
	filmPath = bucket + "/opening"
)

// put ends when the gateway has stopped, so the object is committed.
func (w *world) put() load {
	w.film = w.random(w.object)
	g := w.owner.Serve()
	g.Do(http.MethodPut, bucket, nil)
	w.measure(func() {
		w.request(g, http.MethodPut, w.film)
		w.stop(g)
	})
	l := newLoad()
	l.store(w.owner, w.filmShards())
	return l
}

// stop ends the owner's gateway, and notes if it had no time for its last commit.
func (w *world) stop(g *streettest.Gateway) {
	r := g.Stop()
	w.judgeResult(w.owner, r, nil)
	if strings.Contains(r.Err, "stored but not committed") {
		w.Logf("%s: the gateway has stopped before its commit", w.op)
		w.wasCommitCut = true
	}
}

// filmShards returns each first shop's part of the object. A sick node has none.
func (w *world) filmShards() holdings {
	h := holdings{}
	for _, s := range slices.DeleteFunc(slices.Clone(w.Shops[:w.shops]), w.isToBeSick) {
		h[s] = int64(w.object / w.code().K)
	}
	return h
}

func (w *world) get() load {
	w.forget(w.owner)
	g := w.owner.Serve()
	w.measure(func() { w.compareFilm(g) })
	w.stop(g)
	return w.reading(w.filmShards(), int64(w.object))
}

// request sends one for the film. While the owner's own line is cut it tries again, as S3 clients do.
func (w *world) request(g *streettest.Gateway, method string, body []byte) []byte {
	const retries = 3
	for try := 0; w.troubled == w.owner && try < retries; try++ {
		status, answer, err := g.Try(method, filmPath, body)
		if err == nil && status == http.StatusOK {
			return answer
		}
		w.Logf("%s: status %d, %v", method, status, err)
		time.Sleep(20 * time.Second)
	}
	return g.Do(method, filmPath, body)
}

func (w *world) compareFilm(g *streettest.Gateway) {
	if !bytes.Equal(w.request(g, http.MethodGet, nil), w.film) {
		w.Errorf("%s: the object differs", w.op)
	}
}

// welcome lets a new shop join the network.
func (w *world) welcome() {
	w.newcomer = w.arrive()
	w.newcomer.Join(w.owner, offer)
}

// afterChange has every owner sign the same change, and then waits for the members' work. Both are timed.
func (w *world) afterChange(flags []string, wait func()) {
	began, before := time.Now(), w.sent()
	for _, s := range w.owners {
		s.Run(append([]string{"vault", "change", "--phrase-file", w.kits[s], "--yes"}, flags...)...)
	}
	signing := measurement{time.Since(began), w.sent() - before}
	w.measure(wait)
	w.timed = measurement{signing.took + w.timed.took, signing.sent + w.timed.sent}
}

// canReplaceMember reports whether the owner's words alone can do that. Otherwise a newcomer only holds shards.
func (w *world) canReplaceMember() bool { return w.shops > 3 }

// drain moves the second shop's shards to a newcomer.
func (w *world) drain() load {
	leaver := w.Shops[firstBystander-1]
	w.welcome()
	leaver.Run("node", "drain", "--no-wait")
	change, right := []string{"--admit", w.newcomer.NodeStatus().Operator}, []int{exitStillVotes}
	if w.canReplaceMember() {
		change, right = []string{"--replace", leaver.Name + "=" + w.newcomer.NodeStatus().Operator}, nil
	}
	w.afterChange(change, func() { w.awaitDrain(leaver, right) })
	w.quickly(func() { w.command(w.owner, nil, "check", "--read-data") })
	moved, _ := w.heldBy(w.newcomer, w.owners...)
	if moved < int64(w.files/w.code().K) {
		w.Errorf("drain: the newcomer has only %d bytes", moved)
	}
	l := newLoad()
	l.send(leaver, w.newcomer, moved)
	return l
}

// repair lets the newcomer die. No other member could be replaced by the owner's words alone.
func (w *world) repair() load {
	dead := w.newcomer
	w.welcome()
	change := []string{"--remove-operator", dead.Name, "--admit", w.newcomer.NodeStatus().Operator}
	if w.canReplaceMember() {
		change = []string{"--replace", dead.Name + "=" + w.newcomer.NodeStatus().Operator}
	}
	l := w.rebuild(dead, dead.PowerOff, change)
	w.quickly(func() { w.command(w.owner, nil, "check", "--read-data") })
	return l
}

// rebuild ends a node with die, and waits until the newcomer has its shards.
func (w *world) rebuild(dead *shop, die func(), change []string) load {
	lost, shards := w.heldBy(dead, w.owners...)
	die()
	w.excused[dead] = true
	sources := w.held(w.owners...)
	delete(sources, w.newcomer)

	// A steward reads k-1 shards beside its own, and writes one.
	l := newLoad()
	l.down[w.newcomer] = lost
	l.up = byUplinks(sources, int64(w.code().K)*lost)

	before := w.sentBesideAudits()
	w.afterChange(change, func() {
		w.Await("the lost shards", time.Second, w.limit(l), func() bool {
			_, got := w.heldBy(w.newcomer, w.owners...)
			return got >= shards
		})
	})
	w.Await("the end of all repairs", time.Second, w.limit(l), w.isAtRest)
	w.judgeRepairBytes(w.sentBesideAudits()-before, lost)
	return l
}

func (w *world) move() load {
	old, kit := w.held(w.owner), w.owner.Path("new-kit.txt")
	delete(old, w.Shops[firstBystander-1]) // it has drained
	w.forget(w.owner)
	w.learnVault(w.owner, func() {
		w.measure(func() {
			w.command(w.owner, []int{exitStepIsLeft}, "vault", "move", "--yes", "--no-guardians", "--allow-few-operators", "--kit", kit)
		})
	})
	w.kits[w.owner] = kit
	w.Setenv("HOLDFAST_VAULT", "books")
	w.quickly(func() {
		w.forget(w.owner)
		g := w.owner.Serve()
		w.compareFilm(g)
		w.judgeResult(w.owner, g.Stop(), nil)
	})
	l, carried := w.reading(old, w.dataIn(old)), w.held(w.owner)
	l.store(w.owner, carried)
	l.gather(w.owner, carried, w.dataIn(old)) // it reads everything back
	return l
}

// friendShop keeps a copy of the owner's vault.
type friendShop struct {
	*shop
	address string
	stop    func()
}

func (w *world) befriend() (line string) {
	s := w.arrive()
	w.Must(os.Mkdir(s.Path("big"), 0o700))
	listen := s.Machine.Addr().String() + ":4820"
	line = strings.TrimSpace(s.Run("offsite", "keep", s.Path("big"), "--offer", offer, "--listen", listen, "--router", "off", "--no-service").Out)
	read, err := remote.ReadLine([]string{line}, nil)
	w.Must(err)

	home := friend.Home{Dir: s.Home().Dir}
	service := friend.Service{Home: home, Log: slog.New(slog.DiscardHandler), Routes: func() []concern.Route { return nil }}
	ctx, cancel := context.WithCancel(s.Context())
	var running sync.WaitGroup
	running.Go(func() {
		if err := service.Run(ctx); err != nil {
			w.Errorf("the friend's service: %v", err)
		}
	})
	w.friend = &friendShop{s, read.Address.String(), func() { cancel(); running.Wait() }}
	w.Await("the friend's service", time.Second, time.Minute, func() bool {
		report, _ := home.Service() // there is none at first
		return report.Listens
	})
	return line
}

func (w *world) copyToFriend() load {
	line := w.befriend()
	w.forget(w.owner)
	w.measure(func() { w.command(w.owner, nil, "offsite", "add", line) })
	data := int64(w.files + w.each + w.object)
	l := w.reading(w.held(w.owner), data)
	l.send(w.owner, w.friend.shop, data)
	return l
}

func (w *world) recoverFromFriend() load {
	empty := w.arrive()
	w.measure(func() {
		w.command(empty, nil, "recover", "--phrase-file", w.kits[w.owner], "--offsite", w.friend.address, "--target", empty.Path("back"))
	})
	host, err := os.Hostname()
	w.Must(err)
	w.compareFiles(w.owner, empty.Path("back", host))
	l := newLoad()
	l.send(w.friend.shop, empty, int64(w.files+w.each))
	return l
}

// compareFiles compares a shop's files with those that were restored below a folder.
func (w *world) compareFiles(s *shop, target string) {
	files, err := os.ReadDir(s.Path("files"))
	w.Must(err)
	for _, f := range files {
		path := s.Path("files", f.Name())
		want, err := os.ReadFile(path)
		w.Must(err)
		if got, err := os.ReadFile(target + "/" + snapshot.PathIn(path)); err != nil || !bytes.Equal(got, want) {
			w.Errorf("%s: %s of %s differs: %v", w.op, f.Name(), s.Name, err)
		}
	}
	w.Must(os.RemoveAll(target))
}
