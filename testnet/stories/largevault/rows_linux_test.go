//go:build slow

package largevault

import (
	"bytes"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"time"

	"holdfast/offsite/destination"
)

// result is one line of the table.
type result struct {
	name string
	cost
}

// row is what can be chosen by name. It checks what the program has done, and returns one or more lines.
type row struct {
	name    string
	measure func(*run) []result
}

// ownRows returns all but restic's. The first line of each stands for the whole row.
func ownRows() []row {
	return []row{
		{"start", single((*run).start)},
		{"night", (*run).night},
		{"snapshots", single(func(r *run) cost { return r.warm("snapshots") })},
		{"restore", single((*run).restore)},
		{"check", single(func(r *run) cost { return r.withStore("check") })},
		{"repair", single(func(r *run) cost { return r.withStore("repair") })},
		{"compact", single(func(r *run) cost { return r.withStore("compact") })},
		{"renew", single((*run).renew)},
		{"recover-store", single((*run).recoverFromStore)},
		{"recover-copy", single((*run).recoverFromCopy)},
	}
}

func single(measure func(*run) cost) func(*run) []result {
	return func(r *run) []result { return []result{{cost: measure(r)}} }
}

// start lasts until the nodes have done all that they do after a start.
func (r *run) start() cost {
	r.stopStore()
	c := r.measure(r.startStore)
	c.wall -= idleSpan
	return c
}

func (r *run) withStore(args ...string) cost {
	r.startStore()
	r.awaitIdleStore()
	return r.cost(args...)
}

func (r *run) warm(args ...string) cost {
	r.withStore(args...)
	return r.cost(args...)
}

// night measures the second of two nights. The first one catches up with what has become due in a vault that was kept.
func (r *run) night() []result {
	r.startStore()
	if !*once {
		r.oneNight()
	}
	parts := r.oneNight()
	var whole cost
	for _, part := range parts {
		whole = whole.plus(part.cost)
	}
	return append([]result{{cost: whole}}, parts...)
}

func (r *run) oneNight() []result {
	r.changeSmallSource()
	r.awaitIdleStore()
	before, _ := r.provider.counts()
	parts := []result{{"  backup", r.cost("backup", r.path("small"))}, {"  off-site run", r.measure(r.awaitBackground)}}
	if after, _ := r.provider.counts(); after <= before {
		panic("the backup has not reached the off-site copy")
	}
	forget := r.measure(func() { r.holdfast(owner, forgetArgs()...); r.awaitBackground() })
	return append(parts, result{"  forget", forget}, result{"  status", r.cost("status")})
}

// oneFile returns a file in the middle of the first backup.
func (s site) oneFile() (name string, content []byte) { return fileOf(s.entries()/2, filesPerFolder/2) }

// restoring measures a restore of oneFile into an empty folder, and compares the file.
func (r *run) restoring(restore func(name, target string)) cost {
	name, want := r.oneFile()
	target := r.path("restored")
	check(os.RemoveAll(target))
	c := r.measure(func() { restore(name, target) })
	var got []byte
	check(filepath.WalkDir(target, func(at string, e fs.DirEntry, err error) error {
		if err == nil && e.Type().IsRegular() && e.Name() == path.Base(name) {
			got, err = os.ReadFile(at)
		}
		return err
	}))
	if !bytes.Equal(got, want) {
		panic(fmt.Errorf("%s came back as %x, want %x", name, got, want))
	}
	return c
}

// newest returns the ID of the large source's last snapshot.
func (s site) newest() string { return string(must(os.ReadFile(s.path("newest")))) }

func (r *run) restore() cost {
	r.startStore()
	restore := func(name, target string) { r.holdfast(owner, "restore", r.newest()+":"+name, "--target", target) }
	r.restoring(restore)
	return r.restoring(restore)
}

// renew gives the machine what it knew of the copy when that was made. Afterwards both sides forget this run.
func (r *run) renew() cost {
	r.startStore()
	state, aside := destination.Dir(r.home(owner)), r.path("offsite.aside")
	r.provider.save()
	check(os.Rename(state, aside), os.CopyFS(state, os.DirFS(r.path("aged"))), os.Chmod(state, 0o700))
	defer func() {
		check(os.RemoveAll(state), os.Rename(aside, state))
		r.provider.stop()
		r.provider = openProvider(r.path("provider"), time.Now)
	}()
	for _, file := range must(filepath.Glob(filepath.Join(state, "*", "*"))) {
		check(os.Chmod(filepath.Dir(file), 0o700), os.Chmod(file, 0o600))
	}
	c := r.withStore("offsite", "run")
	if _, renewed := r.provider.counts(); renewed < 2*r.segments() {
		panic(fmt.Errorf("only %d locks were renewed, for %d segments", renewed, r.segments()))
	}
	return c
}

// asHeir measures a restore on an empty machine, while the owner's machine is off.
func (r *run) asHeir(restore func(name, target string)) cost {
	r.stopStore()
	check(os.RemoveAll(r.path(heir)), os.MkdirAll(r.path(heir), 0o700))
	defer os.RemoveAll(r.path(heir))
	return r.restoring(restore)
}

func (r *run) recoverFromStore() cost {
	return r.asHeir(func(name, target string) {
		defer r.awaitBackground()
		defer r.holdfast(heir, "store", "stop")
		r.holdfast(heir, "recover", "--phrase-file", r.path("kit"), "--store", r.path("store"))
		r.holdfast(heir, "restore", r.newest()+":"+name, "--target", target)
	})
}

func (r *run) recoverFromCopy() cost {
	return r.asHeir(func(name, target string) {
		r.holdfast(heir, "recover", "--phrase-file", r.path("kit"), "--offsite", r.provider.address(), "--key-file", r.path("key"),
			"--snapshot", r.newest()+":"+name, "--target", target)
	})
}
