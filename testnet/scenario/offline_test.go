//go:build slow

package scenario

import (
	"bytes"
	"encoding/json"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/testnet"
)

// ruins is a network of code 2/4 whose nodes were killed after two backups.
type ruins struct {
	*World
	volumes []string
	old     string // the first volume, as it was before the second backup
	first   string // the tree of the first backup
}

func newRuins(t *testing.T) ruins {
	seed := newSeed(t)
	r := ruins{World: newWorld(t, Config{Network: testnet.Config{Nodes: 4}, Seed: seed}), old: filepath.Join(t.TempDir(), "old"), first: filepath.Join(t.TempDir(), "first")}
	r.complete(t)
	must(t, r.Tree.CopyTo(r.first))
	breakNode(t, r.Net, testnet.Kill, "node-1")
	must(t, copyTree(volumeOf(r.Net, "node-1"), r.old))
	heal(t, r.Net, "node-1")
	large := make([]byte, 12<<20)
	rand.NewChaCha8([32]byte{byte(seed)}).Read(large)
	must(t, os.WriteFile(filepath.Join(r.Tree.Dir, "large"), large, 0o644))
	r.complete(t)
	for _, name := range []string{"node-1", "node-2", "node-3", "node-4"} {
		breakNode(t, r.Net, testnet.Kill, name)
		r.volumes = append(r.volumes, volumeOf(r.Net, name))
	}
	return r
}

func (r ruins) call(target string, from ...string) Call {
	args := []string{"recover", "--offline", "--phrase-file", r.Kit, "--target", target}
	for _, dir := range from {
		args = append(args, "--from", dir)
	}
	return Call{Args: args}
}

// recover runs on an empty machine, and after exit code 0 compares the target with a tree.
func (r ruins) recover(t *testing.T, m Machine, c Call, code int, tree string) {
	t.Helper()
	m.Program, m.Dir = program, t.TempDir()
	report, err := m.Do(t.Context(), c)
	wantCode(t, report, err, code)
	if code != 0 {
		return
	}
	hosts, _ := filepath.Glob(filepath.Join(c.Args[5], "[^.]*"))
	if len(hosts) != 1 {
		t.Fatalf("hosts' folders: %q", hosts)
	}
	_, err = testnet.Compare(t.Context(), tree, filepath.Join(hosts[0], r.Tree.Dir))
	must(t, err)
}

func TestRecoveryFromDisks(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	r := newRuins(t)
	t.Run("a disk from before the last backup", r.withOldDisk)
	t.Run("killed", r.killed)
	t.Run("full target", r.fullTarget)
	t.Run("a wiped block in one of k disks", r.partial)
	t.Run("a bad bit in every shard file, and a clock in 1970", r.badBits)
}

func (r ruins) withOldDisk(t *testing.T) {
	target := t.TempDir()
	r.recover(t, Machine{}, r.call(target, r.volumes[3], r.old), 22, "")
	r.recover(t, Machine{}, r.call(target, r.volumes[3], r.old, r.volumes[2]), 0, r.Tree.Dir)

	list, err := r.Machine.Run(t.Context(), "recover", "--offline", "--list", "--phrase-file", r.Kit, "--from", r.old)
	wantCode(t, list, err, 0)
	if len(list.Listed) == 0 {
		t.Fatal("the old disk lists no snapshot")
	}
	c := r.call(filepath.Join(t.TempDir(), "earlier"), r.old, r.volumes[1])
	report, err := r.Machine.Run(t.Context(), append(c.Args, "--snapshot", list.Listed[0].ID+":"+r.Tree.Dir)...)
	wantCode(t, report, err, 0)
	_, err = testnet.Compare(t.Context(), r.first, c.Args[5])
	must(t, err)
}

func (r ruins) killed(t *testing.T) {
	target := t.TempDir()
	c := r.call(target, r.volumes[2], r.volumes[1])
	run, err := r.Machine.Start(t.Context(), c)
	must(t, err)
	for begun, p := false, newPatience(); !begun && p.lasts(); time.Sleep(time.Millisecond) {
		filepath.WalkDir(target, func(_ string, e fs.DirEntry, err error) error {
			begun = begun || err == nil && e.Type().IsRegular()
			return nil
		})
	}
	must(t, run.Kill())
	_, err = run.Wait()
	must(t, err)
	r.recover(t, Machine{}, c, 0, r.Tree.Dir)
}

func (r ruins) fullTarget(t *testing.T) {
	target := t.TempDir()
	grow, c := mountSmall(t, target), r.call(target, r.volumes[0], r.volumes[3])
	r.recover(t, Machine{}, c, 15, "")
	must(t, grow())
	r.recover(t, Machine{}, c, 0, r.Tree.Dir)
}

// wipeLargestShard overwrites a block in the middle of a volume's largest shard file.
func wipeLargestShard(t *testing.T, volume string) {
	paths, _ := filepath.Glob(filepath.Join(volume, "shards", "*", "*", "*", "*"))
	var path string
	var largest []byte
	for _, other := range paths {
		p, err := os.ReadFile(other)
		if must(t, err); len(p) > len(largest) {
			path, largest = other, p
		}
	}
	clear(largest[len(largest)/2:][:4096])
	must(t, os.WriteFile(path, largest, 0o600))
}

// With --partial a file has zeros exactly in the ranges that the report names, and another disk fills them.
func (r ruins) partial(t *testing.T) {
	damaged, target := filepath.Join(t.TempDir(), "damaged"), t.TempDir()
	must(t, copyTree(r.volumes[0], damaged))
	wipeLargestShard(t, damaged)
	c := r.call(target, damaged, r.volumes[1])
	c.Args = append(c.Args, "--partial")
	r.recover(t, Machine{}, c, 22, "")

	report, err := os.ReadFile(filepath.Join(target, ".holdfast-report.jsonl"))
	must(t, err)
	written := 0
	for line := range bytes.Lines(report) {
		var file struct {
			Path, Target, State string
			Written             bool
			Missing             []struct{ Offset, Length int }
		}
		if must(t, json.Unmarshal(line, &file)); !file.Written || len(file.Missing) == 0 {
			continue
		}
		want, err := os.ReadFile(file.Path)
		must(t, err)
		for _, gap := range file.Missing {
			clear(want[gap.Offset:][:gap.Length])
		}
		got, err := os.ReadFile(filepath.Join(file.Target, file.Path))
		if written++; err != nil || !bytes.Equal(got, want) || file.State != "lost" {
			t.Errorf("the file differs from its line in the report: %v: %s", err, line)
		}
	}
	if written == 0 {
		t.Errorf("no file was written with holes:\n%s", report)
	}
	r.recover(t, Machine{}, r.call(target, damaged, r.volumes[1], r.volumes[2]), 0, r.Tree.Dir)
}

// The bit is in the middle of each file, so the same group of all rows has it.
func (r ruins) badBits(t *testing.T) {
	needClocks(t)
	for _, volume := range r.volumes {
		must(t, filepath.WalkDir(volume, func(path string, e fs.DirEntry, err error) error {
			if err != nil || e.IsDir() || !strings.Contains(path, "shards") {
				return err
			}
			p, err := os.ReadFile(path)
			must(t, err)
			p[len(p)/2] ^= 1
			return os.WriteFile(path, p, 0o600)
		}))
	}
	r.recover(t, Machine{Ahead: since(time.Unix(3600, 0))}, r.call(t.TempDir(), r.volumes...), 0, r.Tree.Dir)
}
