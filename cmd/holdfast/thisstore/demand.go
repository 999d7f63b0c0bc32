package thisstore

import (
	"cmp"
	"context"
	"errors"
	"sync"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/health/situation"
	"holdfast/internal/remedy"
	"holdfast/node/ownstore"
	"holdfast/p2p"
	"holdfast/p2p/shardrpc"
)

// nodes is one command line's use of the store's nodes.
type nodes struct {
	a *cli.App

	mu      sync.Mutex
	command []string
	demand  *ownstore.Demand // nil until the first use
	release func()
}

type nodesKey struct{}

// OnDemand returns a context under which the store's nodes start when they are first dialled. Call done at the end.
func OnDemand(ctx context.Context, a *cli.App) (_ context.Context, done func()) {
	n := &nodes{a: a}
	if a.Program != "" {
		n.command = []string{a.Program, "store", "run", "--on-demand"}
	}
	return p2p.WithStarter(context.WithValue(ctx, nodesKey{}, n), n.start), n.close
}

// RunInside makes this process run the nodes itself if none does. It is for a server, before its first use of them.
func RunInside(ctx context.Context) {
	if n, ok := ctx.Value(nodesKey{}).(*nodes); ok {
		n.mu.Lock()
		defer n.mu.Unlock()
		n.command = nil
		n.a.Process = new(shardrpc.Process)
	}
}

// Start returns when all seats run that can. It does nothing on a machine without a store.
func Start(ctx context.Context) error { return p2p.StartOnDemand(ctx, "") }

// Release ends this command's use of the nodes, so that they can be stopped. They start again when they are next dialled.
func Release(ctx context.Context) {
	if n, ok := ctx.Value(nodesKey{}).(*nodes); ok {
		n.close()
	}
}

// isInUse reports whether this command has used the nodes, and so has woken them.
func isInUse(ctx context.Context) bool {
	n, ok := ctx.Value(nodesKey{}).(*nodes)
	if !ok {
		return false
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.release != nil
}

// CheckSight returns an error if the store's service cannot reach a folder that this command can. It gives the service
// time to notice a disk that has just been plugged in.
func CheckSight(ctx context.Context, a *cli.App) error {
	store, homeless := Of(a)
	l, none := store.Layout()
	if homeless != nil || none != nil {
		return nil
	}
	var hidden situation.Store
	for _, f := range store.Hidden(ctx, l) {
		hidden.Folders = append(hidden.Folders, situation.Folder{Path: f.Path, Fault: situation.Hidden})
	}
	if !hidden.HasFault() {
		return nil
	}
	return exit.WithRemedy(errors.New(hidden.Cause()), exit.Network, remedy.Stepf("%v, and give setup --no-schedule", hidden.Next()))
}

func (n *nodes) start(ctx context.Context, name string) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	store, homeless := Of(n.a)
	d := cmp.Or(n.demand, &ownstore.Demand{Store: store, Command: n.command, Service: startService, Warn: func(text string) { n.a.Warn("%s", text) }})
	if homeless != nil || !d.Serves(name) {
		return nil
	}
	if n.release != nil {
		return d.Await(ctx)
	}
	n.demand = d
	release, err := d.Use(ctx, name)
	n.release = release
	return err
}

func (n *nodes) close() {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.release != nil {
		n.release()
	}
	if n.demand != nil {
		n.demand.Close()
	}
	n.release, n.demand = nil, nil
}
