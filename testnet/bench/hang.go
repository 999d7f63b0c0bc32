package bench

import (
	"context"
	"crypto/rand"
	"fmt"
	"os"
	"path/filepath"

	"holdfast/testnet/line"
)

// handshake is the round trips of TCP and TLS.
const handshake = 2

// smallCommand is a command that little data passes through.
type smallCommand struct {
	op      string
	measure func(op string, shape line.Shape) (LineRow, error)
	restic  []string // the same in restic
}

// measureSmall first makes a backup that all nodes answer, so that no run pays for the one before.
func (l *lineRound) measureSmall(ctx context.Context, c smallCommand, op string, shape line.Shape) (LineRow, error) {
	if err := l.changeSmall(); err != nil {
		return LineRow{}, err
	}
	if _, err := l.client.run(ctx, "backup", l.smallDir()); err != nil {
		return LineRow{}, err
	}
	return c.measure(op, shape)
}

func (l *lineRound) smallDir() string { return filepath.Join(l.dir, "small") }

func (l *lineRound) changeSmall() error {
	if err := os.MkdirAll(l.smallDir(), 0o700); err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(l.smallDir(), "file"), []byte(rand.Text()), 0o600)
}

// hang measures small commands while all nodes answer, beside restic, and while one node hangs.
func (l *lineRound) hang(ctx context.Context) error {
	rival, err := l.serveRestic(ctx)
	if err != nil {
		return err
	}
	defer rival.stop()
	if err := rival.begin(ctx); err != nil {
		return err
	}
	near, far := l.shapes()
	for _, c := range l.smallCommands(ctx) {
		var healthy LineRow
		for _, shape := range []line.Shape{far, near} {
			if healthy, err = l.measureSmall(ctx, c, c.op, shape); err != nil {
				return err
			}
			if err := rival.keepBeside(ctx, l, healthy, shape, c.restic...); err != nil {
				return err
			}
		}
		if err := l.hanging(ctx, c, "one node hangs", healthy, 0); err != nil {
			return err
		}
		if err := l.hanging(ctx, c, "one node hangs midway", healthy, max(handshake, healthy.RoundTrips*2/3)); err != nil {
			return err
		}
	}
	return nil
}

func (l *lineRound) smallCommands(ctx context.Context) []smallCommand {
	dir := l.smallDir()
	backup := func(op string, shape line.Shape) (LineRow, error) {
		if err := l.changeSmall(); err != nil {
			return LineRow{}, err
		}
		return l.measureCommand(ctx, op, shape, "backup", dir)
	}
	restore := func(op string, shape line.Shape) (LineRow, error) { return l.measureRestore(ctx, op, shape, dir) }
	snapshots := func(op string, shape line.Shape) (LineRow, error) {
		return l.measureCommand(ctx, op, shape, "snapshots")
	}
	return []smallCommand{
		{"tiny backup", backup, []string{"backup", dir}},
		{"snapshots", snapshots, []string{"snapshots"}},
		{"tiny restore", restore, []string{"restore", "latest", "--target", filepath.Join(l.dir, "restic-restored")}},
	}
}

// hanging lets each node in turn hang after some round trips, and keeps the slowest of these runs.
// A benchmark with fewer nodes tries only as many.
func (l *lineRound) hanging(ctx context.Context, c smallCommand, how string, healthy LineRow, after int) error {
	var worst LineRow
	for _, port := range l.ports[:min(len(l.ports), l.Nodes)] {
		shape, _ := l.shapes()
		shape.Hung, shape.HungAfter = port, after
		row, err := l.measureSmall(ctx, c, fmt.Sprintf("%s, %s", c.op, how), shape)
		if err != nil {
			return err
		}
		if row.Seconds > worst.Seconds {
			worst = row
		}
	}
	worst.Figure, worst.Unit = worst.Seconds-healthy.Seconds, "seconds more than when all answer"
	l.keep(worst)
	return nil
}
