package news

import (
	"crypto/rand"
	"fmt"
	"slices"
	"strings"
	"time"

	"holdfast/internal/prose"
	"holdfast/internal/visible"
	"holdfast/internal/wire"
	"holdfast/ledger"
	"holdfast/vault/local/statefile"
)

// These news are about a job's backup. Only its own machine knows them.
const (
	NewsLeftOut NewsKind = "left_out" // it leaves out what its last run had
	NewsRotten  NewsKind = "rotten"   // the bytes of a file have changed, although no program has written it
)

// BackupFindings are what a job's run has found when it compared its files with its last run's.
type BackupFindings struct {
	Job     string
	Time    time.Time
	Drops   []Drop // the first ones
	Dropped int
	Rotten  []string
}

// Drop is a path that is left out now.
type Drop struct{ Path, Reason string }

// DropBook is the file with those news. A damaged one is as good as none.
type DropBook struct{ file statefile.File }

// DropBookIn returns the book in a vault's folder.
func DropBookIn(dir string) DropBook { return DropBook{statefile.Drops.In(dir)} }

type dropContent struct {
	Notes []dropNote `cbor:"notes,omitempty"` // oldest first
}

type dropNote struct {
	ID   string   `cbor:"id"`
	Kind NewsKind `cbor:"kind"`
	Time int64    `cbor:"time"` // in milliseconds
	Text string   `cbor:"text"`
}

func (b DropBook) load() (c dropContent) {
	if p, _, err := b.file.Load(); err != nil || wire.Decode(p, &c) != nil {
		return dropContent{}
	}
	return c
}

// repeatTime is how long the same findings are no news again, as when a run fails after it has noted them.
const repeatTime = 7 * 24 * time.Hour

// Note adds the findings, if there are any. It needs the writer's lock.
func (b DropBook) Note(f BackupFindings) error {
	fresh := f.notes()
	if len(fresh) == 0 {
		return nil
	}
	c := b.load()
	for _, n := range fresh {
		isSame := func(old dropNote) bool { return old.Text == n.Text && n.Time-old.Time < repeatTime.Milliseconds() }
		if !slices.ContainsFunc(c.Notes, isSame) {
			c.Notes = append(c.Notes[max(0, len(c.Notes)+1-mostChanges):], n)
		}
	}
	p, err := wire.Encode(c)
	if err != nil {
		return err
	}
	return b.file.Save(p)
}

func (f BackupFindings) notes() (all []dropNote) {
	add := func(kind NewsKind, text string) {
		all = append(all, dropNote{ID: rand.Text(), Kind: kind, Time: f.Time.UnixMilli(), Text: text})
	}
	job := visible.Text(f.Job)
	var drops, rotten []string
	for _, d := range f.Drops {
		drops = append(drops, shortPath(d.Path)+" ("+prose.Cut(visible.Text(d.Reason), longestPath)+")")
	}
	for _, path := range f.Rotten {
		rotten = append(rotten, shortPath(path))
	}
	if len(drops) > 0 {
		add(NewsLeftOut, fmt.Sprintf("job %s no longer backs up %s; to list all that it leaves out: holdfast run %[1]s --dry-run -v", job, firstOf(drops, f.Dropped)))
	}
	if len(rotten) > 0 {
		add(NewsRotten, fmt.Sprintf("job %s has found other bytes in %s, although no program has written there, so the disk may be failing; "+
			"holdfast history lists the earlier versions of a file", job, firstOf(rotten, len(rotten))))
	}
	return all
}

func shortPath(path string) string { return prose.Cut(visible.Name(path), longestPath) }

func firstOf(names []string, all int) string {
	names = names[:min(len(names), mostNamed)]
	return strings.Join(names, ", ") + prose.Mark(all > len(names), fmt.Sprintf(" and %d more", all-len(names)))
}

// ofDrops lists those news, the newest first.
func (feed *Feed) ofDrops() (all []News) {
	for _, n := range slices.Backward(DropBookIn(feed.Home.VaultDir(feed.Profile.Name)).load().Notes) {
		all = append(all, News{ID: "drop/" + n.ID, Kind: n.Kind, Time: ledger.Time(n.Time), Charter: feed.Charter(), Text: n.Text})
	}
	return all
}
