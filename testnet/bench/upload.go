package bench

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"holdfast/testnet/line"
)

const (
	nodeUp = 10 * megabit
	// uplinksFactor makes the file of that row larger, so that connecting is a small share of its time.
	uplinksFactor = 5
)

// upload measures first backups and restores beside restic, and a first backup that sends all shards.
func (l *lineRound) upload(ctx context.Context) error {
	f, err := writeRandom(filepath.Join(l.dir, "noise"), l.LineSize, l.Seed)
	if err != nil {
		return err
	}
	rival, err := l.serveRestic(ctx)
	if err != nil {
		return err
	}
	defer rival.stop()
	near, far := l.shapes()
	for _, shape := range []line.Shape{near, far} {
		if err := l.besideRestic(ctx, shape, f, rival); err != nil {
			return err
		}
	}
	l.client.env = slices.Concat(l.client.env, []string{"HOLDFAST_SEND_ONCE=never"})
	row, err := l.firstOverLine(ctx, "first backup, all shards sent", near, f)
	if err == nil {
		l.keep(row)
	}
	return err
}

func (l *lineRound) besideRestic(ctx context.Context, shape line.Shape, f file, rival *restServer) error {
	row, err := l.firstOverLine(ctx, "first backup", shape, f)
	if err != nil {
		return err
	}
	if err := rival.begin(ctx); err != nil {
		return err
	}
	if err := rival.keepBeside(ctx, l, row, shape, "backup", f.path); err != nil {
		return err
	}
	if row, err = l.measureRestore(ctx, opRestore, shape, f.path); err != nil {
		return err
	}
	target := filepath.Join(l.dir, "restic-restored")
	defer removeTree(target)
	return rival.keepBeside(ctx, l, row, shape, "restore", "latest", "--target", target)
}

// firstOverLine backs a file up into a new vault, which the client uses from then on.
func (l *lineRound) firstOverLine(ctx context.Context, op string, shape line.Shape, f file) (row LineRow, err error) {
	if l.client.dir, err = os.MkdirTemp(l.dir, "machine-"); err != nil {
		return row, err
	}
	if err := l.createVault(ctx); err != nil {
		return row, err
	}
	if row, err = l.measureCommand(ctx, op, shape, "backup", f.path); err != nil {
		return row, err
	}
	if row.Up < f.size {
		return row, fmt.Errorf("%s: only %d of %d bytes crossed the line", op, row.Up, f.size)
	}
	row.Figure, row.Unit = float64(row.Up)/float64(f.size), "bytes sent for each byte stored"
	return row, nil
}

// uplinks measures a restore from nodes whose own lines are slow.
func (l *lineRound) uplinks(ctx context.Context) error {
	f, err := writeRandom(filepath.Join(l.dir, "noise"), uplinksFactor*l.LineSize, l.Seed)
	if err != nil {
		return err
	}
	if _, err := l.client.run(ctx, "backup", f.path); err != nil {
		return err
	}
	shape, _ := l.shapes()
	shape.ServerUp = nodeUp
	row, err := l.measureRestore(ctx, fmt.Sprintf("restore from %d nodes with 10 Mbit/s each", len(l.ports)), shape, f.path)
	if err != nil {
		return err
	}
	row.Figure, row.Unit = float64(f.size)/row.Seconds/float64(len(l.ports)*nodeUp), "of the sum of the uplinks"
	l.keep(row)
	return nil
}
