package news

import (
	"crypto/rand"
	"crypto/sha256"
	"slices"
	"strings"
	"time"

	"holdfast/internal/wire"
	"holdfast/snapshot"
	"holdfast/vault/local/statefile"
)

const (
	mostJobs    = 24 // the one that changed longest ago gives way, and its files are new again
	mostChanges = 100
)

// IgnoreBook is the file in a vault's folder. A damaged one is as good as none: every ignore file is new then.
type IgnoreBook struct{ file statefile.File }

// IgnoreBookIn returns the book in a vault's folder.
func IgnoreBookIn(dir string) IgnoreBook { return IgnoreBook{statefile.IgnoreFiles.In(dir)} }

type content struct {
	Jobs    []job          `cbor:"jobs,omitempty"` // the one that changed last comes last
	Changes []IgnoreChange `cbor:"changes,omitempty"`
}

type job struct {
	Key   []byte    `cbor:"key"`
	Files []applied `cbor:"files,omitempty"`
}

type applied struct {
	Path []byte   `cbor:"path"`
	Sum  [32]byte `cbor:"sum"` // of its patterns
}

func (b IgnoreBook) load() (c content) {
	if p, _, err := b.file.Load(); err != nil || wire.Decode(p, &c) != nil {
		return content{}
	}
	return c
}

// Changes returns the recent ones, oldest first.
func (b IgnoreBook) Changes() []IgnoreChange { return b.load().Changes }

// IgnoreBackup is one that has looked for ignore files.
type IgnoreBackup struct {
	Key     string // the same for each backup that is to be compared with this one
	Job     string // empty for a backup by hand
	Time    time.Time
	Record  *snapshot.Omitted
	Ignored int64 // files and folders
}

// Note adds a Change if a backup has applied other patterns than the one before. It needs the writer's lock.
//
// SPEC: A new, changed or removed ignore file is news.
func (b IgnoreBook) Note(now IgnoreBackup) error {
	c, next := b.load(), job{Key: []byte(now.Key)}
	for _, f := range now.Record.IgnoreFiles {
		next.Files = append(next.Files, applied{slices.Concat(f.Folder, now.Record.IgnoreName), sha256.Sum256(f.Patterns)})
	}
	var last job
	if i := slices.IndexFunc(c.Jobs, func(j job) bool { return string(j.Key) == now.Key }); i >= 0 {
		last = c.Jobs[i]
		c.Jobs = slices.Delete(c.Jobs, i, i+1)
	}
	change := compare(last.Files, next.Files)
	if change.isEmpty() {
		return nil
	}
	change.ID, change.Job, change.Ignored = rand.Text(), strings.ToValidUTF8(now.Job, "?"), now.Ignored
	change.Time = now.Time.UnixMilli()
	c.Jobs = append(c.Jobs[max(0, len(c.Jobs)+1-mostJobs):], next)
	c.Changes = append(c.Changes[max(0, len(c.Changes)+1-mostChanges):], change)
	p, err := wire.Encode(c)
	if err != nil {
		return err
	}
	return b.file.Save(p)
}

func compare(before, now []applied) (c IgnoreChange) {
	gone := make(map[string][32]byte, len(before))
	for _, f := range before {
		gone[string(f.Path)] = f.Sum
	}
	for _, f := range now {
		switch sum, known := gone[string(f.Path)]; {
		case !known:
			c.New.add(f.Path)
		case sum != f.Sum:
			c.Changed.add(f.Path)
		}
		delete(gone, string(f.Path))
	}
	for _, f := range before {
		if _, isGone := gone[string(f.Path)]; isGone {
			c.Removed.add(f.Path)
		}
	}
	return c
}
