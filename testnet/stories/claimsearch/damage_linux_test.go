//go:build slow

package claimsearch

import (
	"io/fs"
	"net/http"
	"os"
	"path"
	"slices"
	"strings"
	"time"

	"holdfast/offsite/destination"
	"holdfast/offsite/friend"
	"holdfast/offsite/remote"
	"holdfast/offsite/remote/remotetest"
	"holdfast/vault/local"
)

// This file ends each story with damage that no one is told of, in each copy.
//
// The invariant: after a full rotation, every copy that is called sound recovers.

const fullRotation = 29 * 24 * time.Hour

// rotUnseen follows the last hints. It reports whether the story can go on.
func (w *world) rotUnseen() bool {
	copies := those(w.offsite, func(c *offsite) bool { return c.whereabouts() == present })
	if len(copies) == 0 || w.t.Failed() {
		return false
	}
	w.logf("== unseen damage")
	owed := w.owedByCopies()
	w.heard = nil
	w.switchOff()
	w.ahead.Add(int64(fullRotation))
	for _, c := range copies {
		switch at := c.place.(type) {
		case *disk:
			at.rotOneItem()
		case *keeper:
			at.rotate()
		case *bucket:
			w.tryUnreadable(c, at, owed)
		}
	}
	w.skipSamples()
	w.switchOn()
	w.run("offsite", "run")
	if len(w.ofLastRun()) < len(copies) {
		w.found("a run does not mend all copies")
	}
	return w.followHints(w.examine())
}

// skipSamples stands for samples that miss the damage, since those of so small a copy would read all of it.
// A bucket has no rotation, and keeps its samples.
func (w *world) skipSamples() {
	home := local.Home{Dir: w.path(laptop, "home")}
	name, err := home.Find("")
	w.must(err)
	profile, err := home.Load(name)
	w.must(err)
	book := destination.Open(home, profile)
	records, err := book.List()
	w.must(err)
	for _, r := range those(records, func(r destination.Record) bool { return !r.Address.IsBucket() }) {
		r.Verified = w.now()
		w.must(book.Save(r))
	}
}

// rotOneItem spoils one of the newest item's shards, and its parity.
func (d *disk) rotOneItem() {
	segment, row := newestSegments([]*disk{d})[0], pick(d.w.random, []string{"0", "1"})
	d.w.logf("it hits shard %s of %.8s on %s", row, segment, d)
	d.w.must(fs.WalkDir(os.DirFS(d.inside("")), ".", func(name string, _ fs.DirEntry, err error) error {
		if !slices.Contains([]string{segment + "." + row, segment + "-" + row}, path.Base(name)) {
			return err
		}
		content, err := os.ReadFile(d.inside(name))
		d.w.must(err)
		clear(content[len(content)/4 : len(content)/2])
		return os.WriteFile(d.inside(name), content, 0)
	}))
}

// rotate has an item rot while the friend's machine is off, and waits for the service's first round.
func (k *keeper) rotate() {
	began := k.w.now()
	k.whileOff(k.disk.rotOneItem)
	home := friend.Home{Dir: k.w.path(k.machine, "home")}
	k.w.await("the friend's rotation", func() bool {
		settings, err := home.Load()
		k.w.must(err)
		return settings.Kept()[0].Check.Ended.After(began)
	})
}

// tryUnreadable has the server fail on a part of the newest item's shard. That must cost no item, since its parity covers it.
func (w *world) tryUnreadable(c *offsite, b *bucket, owed []*item) {
	large := those(b.versions("shards/"), func(v remote.Version) bool { return v.Size > itemSize/2 })
	v := slices.MaxFunc(large, func(a, b remote.Version) int { return a.Uploaded.Compare(b.Uploaded) })
	from := w.random.Int64N(v.Size)
	w.logf("%s cannot read %s at byte %d", b.id, path.Base(v.Name), from)
	isHit := func(r *http.Request) bool {
		return remotetest.IsDownload(r) && strings.HasSuffix(r.URL.Path, v.Name) && r.URL.Query().Get("versionId") == v.ID
	}
	front := remotetest.When(isHit, remotetest.BadRange(from, from+16<<10))
	b.front.Store(&front)
	t, end := w.beginTrial()
	defer end()
	if lost := t.lacking(owed, remains{copies: []*offsite{c}}, w.kit()); len(lost) > 0 {
		w.found("one unreadable object costs %v", lost)
	}
}

// throughFront serves a request as the bucket's damage allows.
func (b *bucket) throughFront(out http.ResponseWriter, r *http.Request) {
	if front := b.front.Load(); front != nil {
		(*front)(out, r, b)
		return
	}
	b.ServeHTTP(out, r)
}
