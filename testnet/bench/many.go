package bench

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"

	"holdfast/vault/backuprun"
)

// Sources of what grows, in numbers and not in bytes.
const (
	SourceMany      = "many"      // tiny files
	SourceSnapshots = "snapshots" // of a small folder, one file of which changes each time
	SourceObjects   = "objects"   // tiny ones, put together
)

const (
	tinySize       = 100 // bytes
	tinyPerFolder  = 200
	defaultMany    = 100_000
	defaultHistory = 100
	putTogether    = 1000
	folderFiles    = 100 // in the folder that the snapshots are of
)

// tinyTree is a folder of tiny files, all different.
type tinyTree struct {
	dir   string
	paths []string
}

func writeTiny(ctx context.Context, dir string, count int, seed uint64) (tinyTree, error) {
	t, random := tinyTree{dir: dir}, source(seed, dir)
	p := make([]byte, tinySize)
	for i := range count {
		path := filepath.Join(dir, fmt.Sprintf("%04d", i/tinyPerFolder), fmt.Sprintf("%07d", i))
		if i%tinyPerFolder == 0 {
			if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
				return t, fmt.Errorf("make tiny files: %w", err)
			}
		}
		_, _ = random.Read(p) // never fails
		if err := os.WriteFile(path, p, 0o644); err != nil {
			return t, fmt.Errorf("make tiny files: %w", err)
		}
		t.paths = append(t.paths, path)
	}
	return t, ctx.Err()
}

func ofMany(source, op string, files int) sample {
	return sample{part: Many, source: source, op: op, bytes: int64(files) * tinySize, files: int64(files)}
}

// many measures what may become slow as a vault grows, and the same with restic where it is
// installed. Restic writes to a folder on this disk.
func (r *round) many(ctx context.Context) error {
	rival, err := r.restic(ctx)
	if err != nil {
		return err
	}
	for _, step := range []func(context.Context, *restic) error{r.history, r.tinyFiles, r.objects} {
		if err := step(ctx, rival); err != nil {
			return err
		}
	}
	return nil
}

// tinyFiles backs up very many files, and gets one of them back with an empty cache.
func (r *round) tinyFiles(ctx context.Context, rival *restic) error {
	r.Progress(fmt.Sprintf("make %d tiny files", r.Many))
	files, err := writeTiny(ctx, filepath.Join(r.dir, "many"), r.Many, r.Seed)
	if err != nil {
		return err
	}
	id := ""
	for _, op := range []string{opBackup, opUnchanged} {
		sum, err := r.backUp(ctx, ofMany(SourceMany, op, r.Many), files.dir)
		if err == nil {
			err = rival.measure(ctx, r, ofMany(SourceMany, op, r.Many), "backup", files.dir)
		}
		if err != nil {
			return err
		}
		id = sum.ID
	}
	one := files.paths[len(files.paths)/3]
	s := ofMany(SourceMany, "restore one, cold cache", 1)
	if err := removeTree(r.client.cache()); err != nil {
		return err
	}
	if err := r.restoreOne(ctx, s, id, one); err != nil {
		return err
	}
	if err := rival.forget(); err != nil {
		return err
	}
	return rival.restore(ctx, r, s, "restore", "latest", "--include", one)
}

// restoreOne restores one file of a snapshot, and compares it.
func (r *round) restoreOne(ctx context.Context, s sample, id, path string) error {
	target := filepath.Join(r.dir, "one")
	defer removeTree(target)
	s, _, err := r.command(ctx, s, "restore", id, "--include", path, "--target", target)
	if err != nil {
		return err
	}
	want, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	if got, err := os.ReadFile(filepath.Join(target, path)); err != nil || !bytes.Equal(got, want) {
		return fmt.Errorf("%s %s: %w: %w", s.source, s.op, ErrDiffers, err)
	}
	r.note(s)
	return nil
}

// history checks a vault with a tenth of the snapshots and with all, so that one run shows the growth.
func (r *round) history(ctx context.Context, rival *restic) error {
	r.Progress(fmt.Sprintf("make %d snapshots", r.Snapshots))
	files, err := writeTiny(ctx, filepath.Join(r.dir, "folder"), folderFiles, r.Seed)
	if err != nil {
		return err
	}
	tenth := r.Snapshots / 10
	if tenth > 0 {
		if err := r.snapshots(ctx, files, rival, 0, tenth); err != nil {
			return err
		}
		if err := r.check(ctx, ofMany(SourceSnapshots, "check, a tenth", tenth), rival); err != nil {
			return err
		}
	}
	if err := r.snapshots(ctx, files, rival, tenth, r.Snapshots); err != nil {
		return err
	}
	return r.check(ctx, ofMany(SourceSnapshots, "check", r.Snapshots), rival)
}

func (r *round) check(ctx context.Context, s sample, rival *restic) error {
	checked, _, err := r.command(ctx, s, "check")
	if err != nil {
		return err
	}
	r.note(checked)
	return rival.measure(ctx, r, s, "check")
}

func (r *round) snapshots(ctx context.Context, files tinyTree, rival *restic, from, to int) error {
	s, err := r.session(ctx)
	if err != nil {
		return err
	}
	defer s.Close()
	if _, err := s.Begin(ctx); err != nil {
		return fmt.Errorf("begin: %w", err)
	}
	for i := from; i < to; i++ {
		if err := os.WriteFile(files.paths[i%len(files.paths)], fmt.Appendf(nil, "%0*d", tinySize, i), 0o644); err != nil {
			return err
		}
		if _, err := backuprun.Run(ctx, s, backuprun.Backup{Paths: []string{files.dir}, Program: "holdfast bench"}); err != nil {
			return fmt.Errorf("snapshot %d: %w", i+1, err)
		}
		if err := rival.run(ctx, "backup", files.dir); err != nil {
			return err
		}
	}
	return nil
}

// objects puts many objects at once, and gets one back that none of the last snapshots has.
func (r *round) objects(ctx context.Context, _ *restic) error {
	files, err := writeTiny(ctx, filepath.Join(r.dir, "objects"), putTogether, r.Seed)
	if err != nil {
		return err
	}
	s, sum, err := r.command(ctx, ofMany(SourceObjects, "put", putTogether), append([]string{"put"}, files.paths...)...)
	if err != nil {
		return err
	}
	r.note(s)
	if s, _, err = r.command(ctx, ofMany(SourceObjects, "get one", 1), "get", sum.CID, "--output", filepath.Join(r.dir, "got")); err != nil {
		return err
	}
	r.note(s)
	return nil
}
