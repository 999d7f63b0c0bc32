package bench

import (
	"context"
	"errors"
	"path/filepath"
	"time"
)

// storeStart measures how long a store takes to start, and what it costs while it is idle.
func (b *bench) storeStart(ctx context.Context, dir string) error {
	m := b.loneMachine(filepath.Join(dir, "backups"))
	took, err := m.setUp(ctx)
	if err != nil {
		return err
	}
	b.keepStore("setup --store", Holdfast, sample{client: took})
	if took, err = m.costWithNodes(ctx, "snapshots"); err != nil {
		return err
	}
	b.keepStore("snapshots, which starts the nodes", Holdfast, sample{client: took})

	g, begun := b.loneMachine(dir).gateway(), time.Now()
	if err := g.start(ctx); err != nil {
		return err
	}
	server := nodes{[]int{g.pid}}
	b.keepStore("first serve s3 --store", Holdfast, sample{client: cost{seconds: time.Since(begun).Seconds(), cpu: server.cpu(), memory: server.peak()}})
	return errors.Join(m.serve(ctx, func(store nodes) error { return b.idle(ctx, store, server) }), g.stop())
}

// idle lets a store and a gateway finish their start, and then watches both at once.
func (b *bench) idle(ctx context.Context, store, server nodes) error {
	wait := func(d time.Duration) error {
		select {
		case <-time.After(d):
		case <-ctx.Done():
		}
		return ctx.Err()
	}
	if err := wait(4 * b.Each); err != nil {
		return err
	}
	watched := 20 * b.Each
	storeCPU, serverCPU := store.begin(), server.begin()
	if err := wait(watched); err != nil {
		return err
	}
	b.keepStore("idle nodes", Holdfast, sample{client: cost{seconds: watched.Seconds()}, nodesCPU: store.cpu() - storeCPU, nodesPeak: store.peak()})
	b.keepStore("idle serve s3 --store", Holdfast, sample{client: cost{seconds: watched.Seconds(), cpu: server.cpu() - serverCPU, memory: server.peak()}})
	return nil
}
