//go:build slow

package claimsearch

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"

	"golang.org/x/sys/unix"
)

// This file is the judge. It counts no shards and no seats: an item survives if a recovery returns its bytes.

// remains is what a loss leaves.
type remains struct {
	holders []*disk
	copies  []*offsite
}

func (r remains) String() string {
	var names []string
	for _, d := range r.holders {
		names = append(names, d.name())
	}
	for _, c := range r.copies {
		names = append(names, c.name())
	}
	return fmt.Sprint(names)
}

// everything includes what is away.
func (w *world) everything() remains {
	return remains{those(w.holders, func(d *disk) bool { return d.state != gone }), w.offsite}
}

// trial is a time in which all nodes are off, and the laptop and all disks are out of reach. Recoveries see only
// read-only mounts or copies of what they are given, so the story can go on afterwards.
type trial struct {
	*world
	known map[string][]*item // what each way has returned
}

func (w *world) beginTrial() (_ trial, end func()) {
	w.switchOff()
	w.mountEmpty(w.path(site), 0)
	return trial{w, map[string][]*item{}}, func() { w.must(unix.Unmount(w.path(site), unix.MNT_DETACH)) }
}

// lacking returns the wanted items that no way brings back with any of the kits. The ways are the holders' disks,
// each copy, and all disks together.
func (t trial) lacking(wanted []*item, from remains, kits ...string) []*item {
	all := from.holders
	for _, c := range from.copies {
		if c.disk != nil {
			all = append(slices.Clone(all), c.disk)
		}
	}
	for _, kit := range slices.Backward(kits) {
		try := func(way string, recovery func() []*item) {
			if _, tried := t.known[kit+way]; !tried && len(wanted) > 0 {
				t.known[kit+way] = recovery()
			}
			wanted = without(wanted, t.known[kit+way])
		}
		try(fmt.Sprint(from.holders), func() []*item { return t.fromDisks(kit, from.holders) })
		for _, c := range from.copies {
			try(c.name(), func() []*item { return t.fromCopy(kit, c) })
		}
		try(fmt.Sprint(all), func() []*item { return t.fromDisks(kit, all) })
	}
	return wanted
}

func without[T comparable](all, some []T) []T {
	return those(all, func(v T) bool { return !slices.Contains(some, v) })
}

func (t trial) newMachine() string { return filepath.Join(site, t.fresh("heir")) }

func (t trial) fromDisks(kit string, disks []*disk) []*item {
	if len(disks) == 0 {
		return nil
	}
	args := []string{"recover", "--phrase-file", kit, "--offline"}
	for _, d := range disks {
		args = append(args, "--from", d.showReadOnly())
	}
	return t.withoutNodes(args)
}

func (t trial) fromCopy(kit string, c *offsite) []*item {
	flags, done := c.open()
	defer done()
	return t.withoutNodes(append([]string{"recover", "--phrase-file", kit}, flags...))
}

func (t trial) withoutNodes(command []string) []*item {
	with := func(flags ...string) []string { return slices.Concat(command, flags) }
	return t.restoreAll(t.newMachine(), with("--list"), with("--snapshot"), with("--bucket"))
}

// throughNodes is the ordinary recovery: it runs the seats and the friends that are left.
func (t trial) throughNodes(holders []*disk) []*item {
	defer t.switchOff()
	heir := t.newMachine()
	t.runOn(heir, append([]string{"recover", "--phrase-file", t.kit()}, t.revive(holders)...)...)
	t.serve(heir)
	return t.fromVault(heir)
}

// revive starts clones of the friends' nodes, and returns the flags for clones of the store's disks.
func (t trial) revive(holders []*disk) (args []string) {
	for _, d := range holders {
		folder := "holdfast-store"
		if d.isFriend {
			folder = "node"
		}
		if _, err := os.Stat(d.inside(folder)); errors.Is(err, fs.ErrNotExist) {
			continue
		}
		clone := t.path(site, t.fresh("clone"))
		t.must(os.Mkdir(clone, 0o700), exec.Command("cp", "-a", filepath.Join(d.showReadOnly(), folder), clone).Run())
		if d.isFriend {
			t.startNode(filepath.Join(clone, folder))
		} else {
			args = append(args, "--store", clone)
		}
	}
	return args
}

// fromVault returns what a machine restores in the everyday way.
func (w *world) fromVault(machine string) []*item {
	return w.restoreAll(machine, []string{"snapshots"}, []string{"restore"}, []string{"restore", "--bucket"})
}

// restoreAll restores each snapshot of a list, and the bucket. Exit codes do not count, only bytes.
func (w *world) restoreAll(machine string, list, snapshot, bucket []string) (back []*item) {
	type listed struct{ ID string }
	target := w.path(w.fresh("back"))
	w.must(os.Mkdir(target, 0o700))
	for _, s := range messages[listed](w, w.runOn(machine, append(list, "--json")...), "snapshot") {
		w.runOn(machine, slices.Concat(snapshot, []string{s.ID, "--target", filepath.Join(target, s.ID)})...)
	}
	if slices.ContainsFunc(w.written, func(it *item) bool { return it.isObject }) {
		w.runOn(machine, slices.Concat(bucket, []string{bucketName, "--target", filepath.Join(target, bucketName)})...)
	}
	back = w.itemsIn(target)
	w.must(os.RemoveAll(target))
	w.logf("restored: %v", back)
	return back
}

// itemsIn returns the items that lie below a folder.
func (w *world) itemsIn(dir string) (back []*item) {
	w.must(filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		for _, it := range those(w.written, func(it *item) bool { return err == nil && it.name == e.Name() }) {
			if content, _ := os.ReadFile(path); string(content) == it.content {
				back = append(back, it)
			} else {
				w.found("%s was restored with wrong bytes", it)
			}
		}
		return err
	}))
	return back
}
