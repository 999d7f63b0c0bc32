package bench

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"holdfast/internal/fan"
	"holdfast/testnet"
)

// contender is a backup program with a store or a repository of its own.
type contender struct {
	name   string
	suffix string // follows the name of each operation
	nodes  nodes  // that work for it
	backup func(ctx context.Context, path string) (cost, error)
	// restore puts the newest backup of an absolute path at that path below target.
	restore func(ctx context.Context, path, target string) (cost, error)
}

// entrant calls f with a contender that keeps its files in dir, unless the program is not installed.
type entrant func(ctx context.Context, dir string, f func(contender) error) error

// stores does the chosen parts whose rows are a StoreRow. They leave only empty files.
func (b *bench) stores(ctx context.Context, run int) error {
	steps := map[Part]func(context.Context, string) error{
		Store: b.storeBackups, StoreSmall: b.storeSmall, StoreNight: b.storeNight, StoreS3: b.storeS3, StoreStart: b.storeStart,

		FeaturesStart:   b.features((*featureRound).startRows),
		FeaturesTree:    b.features((*featureRound).treeRows),
		FeaturesShapes:  b.features((*featureRound).shapeRows),
		FeaturesLarge:   b.features((*featureRound).largeRows),
		FeaturesS3:      b.features((*featureRound).s3Rows),
		FeaturesCAR:     b.features((*featureRound).carRows),
		FeaturesLibrary: b.features((*featureRound).libraryRows),
		Aged:            b.features((*featureRound).agedRows),
		Year:            b.features((*featureRound).yearRows),
		Cluster:         b.cluster,
	}
	for _, part := range Parts() {
		if !b.choice.parts[part] || steps[part] == nil {
			continue
		}
		dir := filepath.Join(b.Dir, fmt.Sprintf("%s-%d", part, run+1))
		if err := os.Mkdir(dir, 0o700); err != nil {
			return err
		}
		if err := errors.Join(steps[part](ctx, dir), emptyFiles(dir)); err != nil {
			return fmt.Errorf("%s: %w", part, err)
		}
	}
	return nil
}

// storeBackups has one program after another back up and restore both sources.
func (b *bench) storeBackups(ctx context.Context, dir string) error {
	for _, with := range []entrant{b.withStore, b.withRestic, b.withKopia} {
		own := filepath.Join(dir, "program")
		err := with(ctx, own, func(c contender) error { return b.contend(ctx, c, filepath.Join(dir, c.name)) })
		if err = errors.Join(err, removeTree(own)); err != nil {
			return err
		}
	}
	return nil
}

// storeSmall is storeBackups for holdfast alone, with the least budget that is stated for a client and its store.
func (b *bench) storeSmall(ctx context.Context, dir string) error {
	own := filepath.Join(dir, "program")
	m := b.loneMachine(own)
	m.env = append(m.env, "HOLDFAST_MEMORY=256MiB")
	err := m.contend(ctx, func(c contender) error {
		c.suffix = ", 256 MiB"
		return b.contend(ctx, c, filepath.Join(dir, c.name))
	})
	return errors.Join(err, removeTree(own))
}

func (b *bench) contend(ctx context.Context, c contender, restored string) error {
	backup := func(op, path string) error {
		return b.untilFlushed(op, c, func() (cost, error) { return c.backup(ctx, path) })
	}
	if err := backup("first backup of the file", b.file.path); err != nil {
		return err
	}
	if err := b.restoreWith(ctx, c, "restore of the file", b.file.path, restored+"-file"); err != nil {
		return err
	}
	if err := b.restoreOverChanged(ctx, c, restored+"-changed"); err != nil {
		return err
	}
	for _, op := range []string{"first backup of the tree", "unchanged backup of the tree"} {
		if err := backup(op, b.tree.dir); err != nil {
			return err
		}
	}
	return b.restoreWith(ctx, c, "restore of the tree", b.tree.dir, restored+"-tree")
}

// restoreWith measures a restore, and compares that of holdfast with the source.
func (b *bench) restoreWith(ctx context.Context, c contender, op, path, target string) error {
	if b.storeTable.isFarBehind(op+c.suffix, c.name) {
		return nil
	}
	if err := b.untilFlushed(op, c, func() (cost, error) { return c.restore(ctx, path, target) }); err != nil {
		return err
	}
	if c.name != Holdfast { // a peer need not keep what Compare demands, such as the times of folders
		return emptyFiles(target)
	}
	if _, err := testnet.Compare(ctx, path, filepath.Join(target, path)); err != nil {
		return fmt.Errorf("%s: %w: %w", op, ErrDiffers, err)
	}
	return emptyFiles(target)
}

// untilFlushed measures a command, and adds the time for writing what it has left in the page cache.
func (b *bench) untilFlushed(op string, c contender, run func() (cost, error)) error {
	settle()
	before := c.nodes.begin()
	took, err := run()
	if err != nil {
		return fmt.Errorf("%s: %w", op, err)
	}
	ended := time.Now()
	settle()
	took.seconds += time.Since(ended).Seconds()
	b.keepStore(op+c.suffix, c.name, sample{client: took, nodesCPU: c.nodes.cpu() - before, nodesPeak: c.nodes.peak()})
	return nil
}

// emptyFiles frees the space of all files below dir. Removing thousands of files would slow down the next program:
// for each new file, ext4 without a journal looks through the inodes that were freed lately.
func emptyFiles(dir string) error {
	var files []string
	err := filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err == nil && d.Type().IsRegular() {
			files = append(files, path)
		}
		return err
	})
	const atOnce = 16 // each may wait for the disk to discard its blocks
	failures := fan.Map(files, atOnce, func(path string) error {
		err := os.Truncate(path, 0)
		if err == nil || errors.Is(err, fs.ErrNotExist) { // a program that is ending may have removed it
			return nil
		}
		return os.Remove(path) // it is read-only
	})
	return errors.Join(append(failures, err)...)
}
