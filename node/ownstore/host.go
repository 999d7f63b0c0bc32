package ownstore

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"holdfast/internal/bg"
	"holdfast/internal/fan"
	"holdfast/internal/system/stall"
	"holdfast/node"
	"holdfast/node/nodeconfig"
	"holdfast/node/volume"
	"holdfast/p2p"
	"holdfast/store/diskshare"
	"holdfast/store/seats"
)

// retryAfter is the pause after a seat has failed to start.
const retryAfter = 5 * time.Second

// sizeEvery is how soon a file system that has grown is used.
const sizeEvery = 3 * time.Second

// gaugeEvery is how often the use of the disks is noted for the forecast.
const gaugeEvery = 10 * time.Minute

// beat is how often the nodes look at their files and disks. Requests do not wait for it.
const beat = 3 * time.Second

// host runs all seats whose folders are present, until ctx ends, the home loses its store, or done reports true.
// The caller holds hostLock.
func (s Store) host(ctx context.Context, done func() bool) {
	ctx = withRounds(ctx)
	rule := &sleeper{doze: bg.DozeOf(ctx), started: time.Now()}
	all, accounts := make([]*worker, seats.Count), s.accounts()
	defer fan.Each(all, fan.All, (*worker).stop)
	var gauged time.Time
	held := identify(s.file(hostLock))
	hasEnded := false
	hosts := func() bool { // done is not asked again once it has said so
		hasEnded = hasEnded || !held.isAt(s.file(hostLock)) || done()
		return !hasEnded
	}
	for hosts() {
		l, err := s.Layout()
		if errors.Is(err, seats.ErrNone) {
			return
		}
		if err == nil { // commands report a damaged layout, and what runs goes on
			for i, seat := range l.Seats {
				if !all[i].isIn(l, seat) {
					all[i] = (&runner{store: s, index: i, accounts: accounts}).work(ctx, l, all[i])
				}
				all[i].offer(l)
			}
			if s.now().Sub(gauged).Abs() >= gaugeEvery {
				gauged = s.now()
				seats.Gauges(s.Home, l, gauged)
			}
		}
		if !nextLook(ctx) {
			return
		}
		if err == nil {
			s.sleepIfIdle(ctx, rule, l, all, hosts)
		}
	}
}

// fileIdentity tells a file from a later one at its path, as on a disk that was plugged in again.
type fileIdentity struct{ info fs.FileInfo }

func identify(path string) fileIdentity {
	info, _ := os.Stat(path) // a missing file equals no other
	return fileIdentity{info}
}

func (f fileIdentity) isAt(path string) bool { return os.SameFile(f.info, identify(path).info) }

// runner starts and stops the node of one seat.
type runner struct {
	store    Store
	index    int
	accounts *diskshare.Accounts

	node atomic.Pointer[node.Node] // nil while it is stopped; the host reads it

	end     func()       // nil while the node is stopped
	lock    fileIdentity // of the node's folder
	listen  []string
	volumes []seats.Folder
	failed  time.Time
	sized   time.Time // when its capacity was last compared with its disks
	stamp   int64
}

func nodeLock(l seats.Layout, seat seats.Seat) string {
	return filepath.Join(l.NodeDir(seat), nodeconfig.LockName)
}

func (r *runner) follow(ctx context.Context, l seats.Layout) {
	seat := l.Seats[r.index]
	wanted := r.isWanted(l)
	if !wanted || !r.runsAs(l) {
		r.stop()
	}
	if wanted && r.end == nil && time.Since(r.failed) >= retryAfter {
		err := r.start(ctx, l)
		if ctx.Err() != nil {
			return
		}
		if r.store.noteFailure(seat, err); err != nil {
			r.failed = time.Now()
		}
	}
	if r.end != nil && time.Since(r.sized) >= sizeEvery {
		r.sized, r.stamp = time.Now(), r.store.noteStamp(l, seat, r.stamp)
		if err := followDisks(ctx, l, seat); err != nil {
			r.store.log().Debug("a seat keeps its capacity for now", "seat", seat.Name(), "error", err)
		}
	}
}

func (r *runner) isWanted(l seats.Layout) bool {
	seat := l.Seats[r.index]
	return !seat.Retired && !isHung(l, l.FolderOf(seat), stopAfter) && checkSeat(l, seat) == nil && !isHeld(r.store.file(pauseLock(seat)))
}

// runsAs reports whether the node was started in the way that a layout asks for.
func (r *runner) runsAs(l seats.Layout) bool {
	seat := l.Seats[r.index]
	return r.lock.isAt(nodeLock(l, seat)) && slices.Equal(r.listen, listenOf(l, seat)) && slices.Equal(r.volumes, volumeFolders(l, seat))
}

// start may leave the node stopped without an error, for the next look.
func (r *runner) start(ctx context.Context, l seats.Layout) error {
	s, seat := r.store, l.Seats[r.index]
	if isHeld(nodeLock(l, seat)) { // another home's process runs it
		return nil
	}
	log := s.log().With("seat", seat.Name())
	volume.NewProbes(log).MakeRoomToStart(l.NodeDir(seat)) // a new port or configuration is written before the node opens
	if tryListen(loopback, seat.Port) != nil {
		return s.leavePort(ctx, l, seat)
	}
	if now, err := s.Layout(); err != nil || now.Generation != l.Generation { // a move may have ended just now
		return err
	}
	if own, err := seats.ReadFile(l.FolderOf(seat).Dir()); err == nil && l.Newest(own.Layout).Generation != l.Generation {
		return nil // its disk was too slow for Layout, and knows of such a move
	}
	if err := s.configure(ctx, l, seat); err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(p2p.WithStarter(ctx, nil))
	n, err := node.Open(ctx, l.NodeDir(seat), node.Options{
		Now: s.Now, Log: log, Home: s.Home, Orders: s.ordersOf(l, seat), Accounts: r.accounts,
		LocalSockets: true, Process: s.Process, OnNews: s.noteNews,
		OnProbe: func(fault error) { s.noteFailure(seat, fault) }, // a refusal does not tell a client what is wrong
	})
	if err != nil {
		cancel()
		return err
	}
	var running sync.WaitGroup
	running.Go(func() {
		if err := n.Run(ctx); err != nil {
			log.Warn("the node has not stopped cleanly", "error", err)
		}
	})
	r.node.Store(n)
	r.end = func() {
		r.node.Store(nil)
		if checkFolderWithin(l, l.FolderOf(seat), stall.Glance) == nil {
			s.noteStamp(l, seat, r.stamp) // while the node has its lock, since a move copies the folder once that is free
		}
		cancel()
		running.Wait()
		s.noteFailure(seat, nil) // the next start judges the disk anew
		r.stamp = 0
	}
	r.lock = identify(nodeLock(l, seat))
	r.listen = listenOf(l, seat)
	r.volumes = volumeFolders(l, seat)
	return nil
}

func (r *runner) stop() {
	if r.end != nil {
		r.end()
		r.end = nil
	}
}
