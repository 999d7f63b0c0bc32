package bench

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"holdfast/testnet/line"
	"holdfast/vault/backuprun"
)

const grownFileSize = 2000

// grownTree is a tree that gains a folder with each backup, so that its directories lie in as many commits.
type grownTree struct {
	dir     string
	folders int
}

// grown measures the round trips for a tree after a tenth of its backups and after all. Then it adds
// half as many objects, and measures the client's CPU.
func (l *lineRound) grown(ctx context.Context) error {
	t := &grownTree{dir: filepath.Join(l.dir, "grown")}
	for _, backups := range []int{l.Grown / 10, l.Grown} {
		if backups == 0 {
			continue
		}
		l.Progress(fmt.Sprintf("grow a tree over %d backups", backups))
		if err := l.commitAll(ctx, backups-t.folders, func() (backuprun.Backup, error) { return t.grow(l.Seed) }); err != nil {
			return err
		}
		if err := l.readGrown(ctx, t); err != nil {
			return err
		}
	}
	return l.manyCommits(ctx)
}

func (t *grownTree) grow(seed uint64) (backuprun.Backup, error) {
	t.folders++
	name := fmt.Sprintf("%04d", t.folders)
	if err := os.MkdirAll(filepath.Join(t.dir, name), 0o755); err != nil {
		return backuprun.Backup{}, err
	}
	p := make([]byte, grownFileSize)
	_, _ = source(seed, name).Read(p) // never fails
	return backuprun.Backup{Paths: []string{t.dir}}, os.WriteFile(filepath.Join(t.dir, name, "file"), p, 0o644)
}

// commitAll makes commits in one session of this process, at full speed.
func (r *round) commitAll(ctx context.Context, count int, next func() (backuprun.Backup, error)) error {
	s, err := r.session(ctx)
	if err != nil {
		return err
	}
	defer s.Close()
	if _, err := s.Begin(ctx); err != nil {
		return fmt.Errorf("begin: %w", err)
	}
	for i := range count {
		b, err := next()
		if err == nil {
			b.Program = "holdfast bench"
			_, err = backuprun.Run(ctx, s, b)
		}
		if err != nil {
			return fmt.Errorf("commit %d: %w", i+1, err)
		}
	}
	return nil
}

// readGrown measures each command twice: without the cached directories, and with those that it has left.
func (l *lineRound) readGrown(ctx context.Context, t *grownTree) error {
	if _, err := l.client.run(ctx, "backup", t.dir); err != nil { // it does what only the first command of an hour does
		return err
	}
	_, far := l.shapes()
	for _, c := range []struct {
		op      string
		measure func(op string) (LineRow, error)
	}{
		{"unchanged backup", func(op string) (LineRow, error) { return l.measureCommand(ctx, op, far, "backup", t.dir) }},
		{opRestore, func(op string) (LineRow, error) { return l.measureRestore(ctx, op, far, t.dir) }},
		{"mount and ls -R", func(op string) (LineRow, error) { return l.measureMount(ctx, op, far, t) }},
	} {
		if err := l.client.forgetDirectories(); err != nil {
			return err
		}
		for _, cache := range []string{"cold", "warm"} {
			row, err := c.measure(fmt.Sprintf("%s after %d backups, %s", c.op, t.folders, cache))
			if err != nil {
				return err
			}
			l.keep(row)
		}
	}
	return nil
}

// forgetDirectories removes the directories of snapshots from the cache.
func (c client) forgetDirectories() error {
	vaults, err := os.ReadDir(c.cache())
	for _, v := range vaults {
		if v.IsDir() {
			err = errors.Join(err, removeTree(filepath.Join(c.cache(), v.Name(), "directories")))
		}
	}
	return err
}

// manyCommits measures the second of two equal commands, whose cache is warm.
func (l *lineRound) manyCommits(ctx context.Context) error {
	objects, made := l.Grown/2, 0
	l.Progress(fmt.Sprintf("put %d objects", objects))
	object, got := filepath.Join(l.dir, "object"), filepath.Join(l.dir, "got")
	f, err := writeRandom(object, grownFileSize, l.Seed)
	if err != nil {
		return err
	}
	if _, err := l.client.run(ctx, "put", object); err != nil {
		return err
	}
	err = l.commitAll(ctx, objects, func() (backuprun.Backup, error) {
		made++
		return backuprun.Backup{Name: "object", Object: true, Stream: bytes.NewReader(fmt.Append(nil, made))}, nil
	})
	if err != nil {
		return err
	}
	near, _ := l.shapes()
	for _, args := range [][]string{{"snapshots"}, {"get", f.cid.String(), "--output", got}} {
		var row LineRow
		for _, shape := range []line.Shape{{Beside: near.Beside}, near} {
			if err := os.RemoveAll(got); err != nil {
				return err
			}
			if row, err = l.measureCommand(ctx, fmt.Sprintf("%s at %d commits, warm", args[0], l.Grown+objects), shape, args...); err != nil {
				return err
			}
		}
		l.keep(row)
	}
	if cid, err := hashFile(got); err != nil || cid != f.cid {
		return errors.Join(fmt.Errorf("get: %w", ErrDiffers), err)
	}
	return nil
}
