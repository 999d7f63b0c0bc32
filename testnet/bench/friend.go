package bench

import (
	"context"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"time"

	"holdfast/testnet"
	"holdfast/testnet/line"
)

// friendRound is an owner with a store, and a friend whom it reaches through the line.
type friendRound struct {
	*lineRound
	owner, keeper loneMachine
}

// friend measures a first copy at a friend, and a recovery from there, over a line of 20 Mbit/s each way.
func (b *bench) friend(ctx context.Context, dir string) error {
	dir = filepath.Join(dir, string(Friend))
	defer removeTree(dir)
	r := &friendRound{owner: b.loneMachine(dir), keeper: b.loneMachine(filepath.Join(dir, "friend"))}
	r.lineRound = &lineRound{round: &round{bench: b, client: r.owner.client, dir: dir}, part: Friend, line: line.New()}
	defer r.line.Close()
	if _, err := r.owner.setUp(ctx); err != nil {
		return err
	}
	f, err := writeRandom(filepath.Join(dir, "noise"), uplinksFactor*b.LineSize, b.Seed)
	if err != nil {
		return err
	}
	return r.withKeeper(ctx, func(pairing string) error {
		err := r.owner.serve(ctx, func(nodes) error {
			if _, err := r.owner.cost(ctx, "backup", f.path); err != nil {
				return err
			}
			return r.transfer(ctx, "first copy at a friend", f, "offsite", "add", pairing)
		})
		if err != nil {
			return err
		}
		return r.recover(ctx, f)
	})
}

// withKeeper calls f with the pairing line, while the friend's server runs.
func (r *friendRound) withKeeper(ctx context.Context, f func(pairing string) error) error {
	free, err := net.Listen("tcp4", "127.0.0.1:0")
	if err != nil {
		return err
	}
	listen := free.Addr().String()
	front, err := r.line.Front(listen)
	free.Close()
	if err != nil {
		return err
	}
	offered, err := r.keeper.run(ctx, "offsite", "keep", r.dir, "--offer", "10TB", "--listen", listen, "--announce", front, "--no-service")
	if err != nil {
		return err
	}
	running, stop := context.WithCancel(ctx)
	defer stop()
	cmd := r.keeper.command(running, "offsite", "keep", "--serve")
	if err := cmd.Start(); err != nil {
		return fmt.Errorf("start the friend: %w", err)
	}
	defer func() { stop(); _ = cmd.Wait() }() // it is interrupted
	if err := awaitPort(ctx, listen); err != nil {
		return fmt.Errorf("start the friend: %w", err)
	}
	return f(offered.Line)
}

func awaitPort(ctx context.Context, address string) error {
	ctx, cancel := context.WithTimeout(ctx, requestPatience)
	defer cancel()
	for {
		if c, err := new(net.Dialer).DialContext(ctx, "tcp4", address); err == nil {
			return c.Close()
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(20 * time.Millisecond):
		}
	}
}

// transfer measures a command that carries the file over the line.
func (r *friendRound) transfer(ctx context.Context, op string, f file, args ...string) error {
	row, err := r.measureCommand(ctx, op, line.Shape{Up: lineUp, Down: lineUp, RoundTrip: r.RoundTrip}, args...)
	if err != nil {
		return err
	}
	if carried := max(row.Up, row.Down); carried < f.size {
		return fmt.Errorf("%s: only %d of %d bytes crossed the line", op, carried, f.size)
	}
	row.Figure, row.Unit = float64(f.size)/row.Seconds/lineUp, "of the line's rate"
	r.keep(row)
	return nil
}

// recover uses an empty machine.
func (r *friendRound) recover(ctx context.Context, f file) error {
	reading, err := r.keeper.run(ctx, "offsite", "keep", "--read-line")
	if err != nil {
		return err
	}
	const op = "recovery from a friend"
	kit, target := filepath.Join(r.owner.home(), "kit", vaultName+"-kit.txt"), filepath.Join(r.dir, "recovered")
	r.client.dir = filepath.Join(r.dir, "empty")
	if err := r.transfer(ctx, op, f, "recover", "--phrase-file", kit, "--offsite", reading.Line, "--target", target); err != nil {
		return err
	}
	devices, _ := fs.Glob(os.DirFS(target), "[^.]*") // a recovery makes a folder for each
	if len(devices) != 1 {
		return fmt.Errorf("%s: %w: it has made the folders %q", op, ErrDiffers, devices)
	}
	if _, err := testnet.Compare(ctx, f.path, filepath.Join(target, devices[0], f.path)); err != nil {
		return fmt.Errorf("%s: %w: %w", op, ErrDiffers, err)
	}
	return nil
}
