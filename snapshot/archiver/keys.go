package archiver

import (
	"cmp"
	"context"
	"errors"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"holdfast/snapshot"
	"holdfast/snapshot/filesys"
)

// This file holds the rule for secret keys among the sources. Each reader of a snapshot would get their rights, and the
// long past would keep them for years.
//
// SPEC: No backup stores the keys to itself.

// Keys say what a backup must not store. The zero value has none.
type Keys struct {
	// Places are absolute paths of folders and files with keys. One is stored if it is itself named as a source.
	Places []string
	// Homes recognises more such places, wherever the walk meets them.
	Homes Homes
	// Files, if set, recognises secrets by their content.
	Files SecretJudge
}

// SecretJudge knows the secrets of the vault that takes a backup. Several goroutines use it at once.
type SecretJudge interface {
	// Suspects reports whether a file has to be looked at, even if it has not changed.
	Suspects(name string, size int64) bool
	Judge(name string, file io.ReaderAt, size int64) Secret
}

// Secret is what a file holds.
type Secret int

// The secrets, by what a backup does with their files.
const (
	NoSecret     Secret = iota
	SecretKit           // never stored
	SecretKeys          // stored only if it is named as a source
	SecretQuoted        // a longer text with the recovery words; stored, and named in Notes
)

const reasonKeys = "it holds secret keys"

// errSecret ends the reading of a file that has turned out to be such a secret.
var errSecret = errors.New(reasonKeys)

// keyRule is shared by all passes.
type keyRule struct {
	Keys
	byName map[string][]string // Places, as given and without links, by their last names

	quoting leftMounts // the files with SecretQuoted

	mu      sync.Mutex
	leftOut map[string]bool // by paths in the snapshot
}

func newKeyRule(keys Keys, systems *filesys.FileSystems) *keyRule {
	k := &keyRule{Keys: keys, byName: map[string][]string{}, leftOut: map[string]bool{}}
	for _, place := range keys.Places {
		spellings := []string{place}
		if real, err := systems.Resolve(place); err == nil && real != place {
			spellings = append(spellings, real)
		}
		for _, path := range spellings {
			k.byName[filepath.Base(path)] = append(k.byName[filepath.Base(path)], path)
		}
	}
	return k
}

func (k *keyRule) note(path string) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.leftOut[path] = true
}

// paths returns what was left out so far, sorted.
func (k *keyRule) paths() []string {
	k.mu.Lock()
	defer k.mu.Unlock()
	return slices.Sorted(maps.Keys(k.leftOut))
}

// leavesOutKeys applies the rule to a name that the walk has come to, and reports whether it is left out.
func (r *archiving) leavesOutKeys(ctx context.Context, v *visit, n *snapshot.Node, info fs.FileInfo) bool {
	if v.excluded {
		return false
	}
	at, isPlace := r.keyPlaceOf(v, info)
	if !isPlace && !r.isSuspectedSecret(v, n) {
		return false
	}
	r.countKeys(cmp.Or(at, v.path()), cmp.Or(v.src, v.parent.source))
	v.parent.filled = true
	r.noteDrop(ctx, v.path(), reasonKeys)
	r.report.Tell(snapshot.Event{Path: v.path(), Type: n.Type, Action: snapshot.Excluded, Reason: reasonKeys})
	if n.Type == snapshot.Dir {
		r.options.Exclude.LeftOut(v.path())
	}
	return true
}

// countKeys lets keys count as content of their source, so that one with nothing else is neither missing nor emptied.
func (r *archiving) countKeys(path string, in *sources) {
	r.keys.note(path)
	r.found.Add(1)
	in.holds(1)
}

// keyPlaceOf returns the snapshot's path of the place that a name is left out for. A list that a program such as find
// has made names all that is in a folder, and so shows no wish to store keys.
func (r *archiving) keyPlaceOf(v *visit, info fs.FileInfo) (at string, found bool) {
	switch {
	case !v.named():
		return v.path(), r.isKeyPlace(v, info)
	case !v.src.listed:
		return "", false
	case v.src.inFolder() && r.isKeyPlace(v, info):
		return v.path(), true
	}
	for _, places := range r.keys.byName {
		for _, place := range places {
			at := snapshot.SourcePath(place)
			if strings.HasPrefix(v.path(), at+"/") && !r.isGiven(at) {
				return at, true
			}
		}
	}
	return r.keysOfHomeAbove(v)
}

// isKeyPlace goes by the file's identity, since a source may lead there through a link or a second mount.
func (r *archiving) isKeyPlace(v *visit, info fs.FileInfo) bool {
	for _, place := range r.keys.byName[v.name] {
		if snapshot.SourcePath(place) == v.path() {
			return true
		}
		for _, path := range []string{place, r.options.ReadAt(place)} {
			if there, err := r.systems.Lstat(path); err == nil && os.SameFile(there, info) {
				return true
			}
		}
	}
	return r.holdsKeysOfHome(v.in, v.name, info)
}

// isSuspectedSecret opens a file whose name suggests a secret. If that fails, so does the reading, which reports it.
func (r *archiving) isSuspectedSecret(v *visit, n *snapshot.Node) bool {
	if n.Type != snapshot.File || r.keys.Files == nil || !r.keys.Files.Suspects(v.name, n.Size) {
		return false
	}
	f, err := v.in.OpenSource(v.name)
	if err != nil {
		return false
	}
	defer f.Close()
	return r.keys.Files.Judge(v.name, f, n.Size).staysOut(v.src)
}

// staysOut takes what was given at the file's path, which may be nil. A list such as find makes shows no wish to store keys.
//
// SPEC: Pair files and files of access keys are left out, unless they are named as a source.
func (s Secret) staysOut(at *sources) bool {
	if s != SecretKeys {
		return s == SecretKit
	}
	return at == nil || !at.given || at.inFolder()
}

// withholds looks at a file that is about to be read.
func (r *archiving) withholds(j *fileJob, f filesys.SourceFile) bool {
	if r.keys.Files == nil {
		return false
	}
	secret := r.keys.Files.Judge(j.name, f, j.node.Size)
	if secret == SecretQuoted {
		r.keys.quoting.addOnce(j.path)
	}
	return secret.staysOut(j.slot.given)
}

// dropSecret ends the job of such a file.
func (r *archiving) dropSecret(ctx context.Context, j fileJob) {
	j.journaled.settle(storedPlain)
	r.countKeys(j.path, cmp.Or(j.slot.given, j.dir.source))
	if j.before.Kind != 0 {
		r.notes.drops.add(Drop{j.path, reasonKeys}, false)
	}
	r.report.TellOf(true, snapshot.Event{Path: j.path, Type: snapshot.File, Action: snapshot.Excluded, Reason: reasonKeys})
	j.in.Release()
	j.dir.drop(ctx, j.slot)
}

// KeysLeftOut returns the paths in the snapshot that the last call of Paths has left out for Options.Keys, sorted.
// It may be called while that works.
func (a *Archiver) KeysLeftOut() []string {
	run := a.run.Load()
	if run == nil {
		return nil
	}
	return run.keys.paths()
}
