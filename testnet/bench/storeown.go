package bench

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"holdfast/node/ownstore"
)

// loneMachine is a client with a store of its own, in one folder.
type loneMachine struct {
	client
	store string
}

func (b *bench) loneMachine(dir string) loneMachine {
	c := client{program: b.Program, dir: filepath.Join(dir, "machine")}
	c.env = []string{"HOLDFAST_CONFIG="} // setup must not add its job to the user's
	return loneMachine{c, filepath.Join(dir, "store")}
}

// cost runs a command that must reach all nodes.
func (c client) cost(ctx context.Context, args ...string) (cost, error) {
	r, err := c.run(ctx, args...)
	if err == nil && r.below {
		err = fmt.Errorf("run %s: not all seats have stored their shards", args[0])
	}
	return r.cost, err
}

// costWithNodes runs a command that starts the nodes in the background. It then stops them, also after an error.
func (m loneMachine) costWithNodes(ctx context.Context, args ...string) (cost, error) {
	if err := ctx.Err(); err != nil {
		return cost{}, err
	}
	// An interrupted command could leave nodes that start only after the stop.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), requestPatience)
	defer cancel()
	took, err := m.cost(ctx, args...)
	return took, errors.Join(err, m.stopStore(ctx))
}

// stopStore ends the nodes that a command has started, also if the context has ended.
func (m loneMachine) stopStore(ctx context.Context) error {
	_, err := m.cost(context.WithoutCancel(ctx), "store", "stop")
	return err
}

// setUp makes the store and its vault, with a first backup of one small file. It installs no service and no timer.
func (m loneMachine) setUp(ctx context.Context) (cost, error) {
	first := filepath.Join(m.dir, vaultName)
	if err := errors.Join(os.MkdirAll(first, 0o700), os.WriteFile(filepath.Join(first, "note"), []byte(vaultName), 0o600)); err != nil {
		return cost{}, err
	}
	return m.costWithNodes(ctx, "setup", first, "--store", m.store, "--yes", "--no-schedule", "--no-notify", "--no-guardians")
}

// serve calls f while a child process runs the nodes, as the store's service would.
func (m loneMachine) serve(ctx context.Context, f func(nodes) error) error {
	running, stop := context.WithCancel(context.WithoutCancel(ctx)) // a command would restart nodes that end before it
	defer stop()
	cmd := m.command(running, "store", "run")
	if err := cmd.Start(); err != nil {
		return fmt.Errorf("start the store: %w", err)
	}
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		_ = cmd.Wait() // it is interrupted
	}()
	defer func() { stop(); <-ended }()
	for store := (ownstore.Store{Home: m.home()}); !store.Runs(); {
		select {
		case <-ended:
			return fmt.Errorf("start the store: %v", cmd.ProcessState)
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(20 * time.Millisecond):
		}
	}
	if _, err := m.cost(ctx, "snapshots"); err != nil { // it waits for all seats
		return err
	}
	return f(nodes{[]int{cmd.Process.Pid}})
}

// withStore is the entrant of holdfast.
func (b *bench) withStore(ctx context.Context, dir string, f func(contender) error) error {
	return b.loneMachine(dir).contend(ctx, f)
}

func (m loneMachine) contend(ctx context.Context, f func(contender) error) error {
	if _, err := m.setUp(ctx); err != nil {
		return err
	}
	return m.serve(ctx, func(n nodes) error { return f(m.contender(n)) })
}

func (c client) contender(n nodes) contender {
	return contender{
		name: Holdfast, nodes: n,
		backup: func(ctx context.Context, path string) (cost, error) { return c.cost(ctx, "backup", path) },
		restore: func(ctx context.Context, _, target string) (cost, error) {
			return c.cost(ctx, "restore", "latest", "--target", target, "--overwrite", "if-changed") // see restoreOverChanged
		},
	}
}

// gateway returns one that makes the store if there is none, and runs the nodes inside itself.
func (m loneMachine) gateway() gateway {
	return gateway{client: m.client, flags: []string{"--store", m.store}}
}
