package ownstore

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"holdfast/internal/bg"
	"holdfast/internal/syncmap"
	"holdfast/node"
	"holdfast/store/seats"
)

// lingerLimit is how long a process that ends keeps its nodes running for other users. One of them then takes over.
const lingerLimit = 10 * time.Second

// A service is told so often to start, and has so long each time. After that a command runs the nodes without it.
const (
	serviceTries = 3
	serviceWait  = 3 * time.Second
)

// Demand sees to it that the nodes run while a program uses them. It is safe for concurrent use.
type Demand struct {
	Store
	// Command starts a process that calls ServeOnDemand and outlives this one. If it is nil, the nodes run in this
	// process until Close.
	Command []string
	// Service starts the store's service, and reports false if none is installed or it cannot be started. It may be nil.
	Service func(context.Context) bool
	Warn    func(text string) // is told once of each seat or folder that is out of order

	mu      sync.Mutex
	spawned time.Time
	hosting bg.Group
	hosts   atomic.Bool
	warned  syncmap.Map
}

// Use returns when all seats run that can, and keeps them running until release is called: if their process ends,
// it starts them again. It does nothing unless the home has the store of that network. An empty name is any network.
func (d *Demand) Use(ctx context.Context, name string) (release func(), err error) {
	if !d.Serves(name) {
		return func() {}, nil
	}
	unshare, err := d.share(ctx, usersLock)
	if err == nil {
		err = d.Await(ctx)
	}
	if err != nil {
		unshare()
		return nil, fmt.Errorf("start the store: %w", err)
	}
	watch, cancel := context.WithCancel(context.Background())
	var watching sync.WaitGroup
	watching.Go(func() {
		for nextLook(watch) {
			_ = d.start(watch) // the user's own requests fail meanwhile
		}
	})
	return func() { cancel(); watching.Wait(); unshare() }, nil
}

// Serves reports whether the home has the store of a network. It warns of a damaged layout.
func (d *Demand) Serves(name string) bool {
	if name != "" && !seats.IsNetwork(name) {
		return false
	}
	l, err := d.Layout()
	if err != nil && name != "" && !errors.Is(err, seats.ErrNone) {
		d.warn(fmt.Errorf("%w; run holdfast setup again with each --store", err))
	}
	return err == nil && (name == "" || name == l.Network())
}

// Await returns when all seats run that can.
func (d *Demand) Await(ctx context.Context) error {
	called, _ := d.lock(ctx, wakeLock, 0) // another command may be calling already
	defer called()
	var troubles []error
	var waking time.Time // until then, a seat whose disk has just woken may not be ready
	if l, err := d.Layout(); err == nil {
		if err := d.start(ctx); err != nil {
			return err
		}
		if waited, err := d.awaitDisks(ctx, l); err != nil {
			return err
		} else if waited {
			waking = time.Now().Add(wakeLimit)
		}
	}
	err := await(ctx, patience, func() (bool, error) {
		l, err := d.Layout()
		if err == nil {
			err = d.start(ctx)
		}
		if err != nil {
			return false, err
		}
		troubles = d.withoutHidden(ctx, l, d.troubles(ctx, l))
		all := errors.Join(troubles...)
		isWaking := errors.Is(all, node.ErrNotReady) && time.Now().Before(waking)
		return !errors.Is(all, errStarting) && !isWaking, nil
	})
	if err != nil && !errors.Is(err, ErrBusy) { // the other seats may be enough
		return err
	}
	for _, trouble := range troubles {
		d.warn(trouble)
	}
	return nil
}

// withoutHidden ends the wait for seats that the service will not start, and names their folders instead.
func (d *Demand) withoutHidden(ctx context.Context, l seats.Layout, troubles []error) []error {
	if !errors.Is(errors.Join(troubles...), errStarting) {
		return troubles
	}
	hidden := d.Hidden(ctx, l)
	if len(hidden) == 0 {
		return troubles
	}
	troubles = nil
	for _, f := range hidden {
		troubles = append(troubles, fmt.Errorf("the store's service cannot reach %s", f.Path))
	}
	for _, seat := range l.Active() {
		if err := d.Check(ctx, l, seat); err != nil && !slices.Contains(hidden, l.FolderOf(seat)) {
			troubles = append(troubles, err)
		}
	}
	return troubles
}

func (d *Demand) warn(err error) {
	if _, told := d.warned.LoadOrStore(err.Error(), true); !told && d.Warn != nil {
		d.Warn(err.Error())
	}
}

// start has the nodes run unless a process sees to that. Of several that try at once, hostLock lets one succeed.
func (d *Demand) start(ctx context.Context) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.Runs() {
		d.spawned = time.Time{}
		return nil
	}
	if err := d.checkUser(); err != nil || time.Since(d.spawned) < retryAfter {
		return err
	}
	for i := range seats.Count {
		d.noteFailure(seats.Seat{Number: i + 1}, nil)
	}
	d.endRest()
	d.noteUnseen(nil)
	hasFailed := !d.spawned.IsZero()
	if !hasFailed && d.startService(ctx) {
		return nil
	}
	if d.Command != nil && !hasFailed && d.spawn(d.Command) == nil {
		d.spawned = time.Now()
		return nil
	}
	return d.hostHere(ctx)
}

// startService reports whether an installed service runs the nodes now. It asks more than once, since a service that is
// just ending ignores a start.
//
// Where a service is installed, a command starts that service.
func (d *Demand) startService(ctx context.Context) bool {
	for try := 0; d.Service != nil && try < serviceTries && d.Service(ctx); try++ {
		if await(ctx, serviceWait, func() (bool, error) { return d.Runs(), nil }) == nil {
			return true
		}
	}
	return false
}

func (d *Demand) hostHere(ctx context.Context) error {
	unlock, err := d.lock(ctx, hostLock, 0)
	if errors.Is(err, ErrBusy) {
		return nil
	} else if err != nil {
		return err
	}
	d.hosts.Store(true)
	if !d.hosting.Go("run the store", func(ctx context.Context) error {
		defer unlock()
		d.host(ctx, func() bool { return false })
		return nil
	}) {
		unlock()
	}
	return nil
}

// Close stops the nodes if this process runs them. All uses must have been released.
func (d *Demand) Close() {
	if d.hosts.Swap(false) {
		admitUsers, _ := d.lock(context.Background(), usersLock, lingerLimit) // those that remain take over
		defer admitUsers()
	}
	_ = d.hosting.Close(context.Background()) // fails only with its context
}
