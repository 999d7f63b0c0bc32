package archiver

import (
	"bytes"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"

	"holdfast/snapshot"
	"holdfast/snapshot/fileset"
)

// origin is a given folder or a mounted disk, as the walk found it.
type origin struct {
	path string // in the file system
	info fs.FileInfo
}

// isThere reports whether the path of an origin still leads to the same folder.
func (r *archiving) isThere(o *origin) bool {
	now, err := r.systems.Stat(o.path)
	return err == nil && os.SameFile(o.info, now)
}

// vanish counts what was removed since its folder d was listed. If the origin of d has gone too, the
// source was lost, not a file removed: then it is listed as unread.
func (r *archiving) vanish(d *pendingDir, path string, t snapshot.Type) {
	if d.origin != nil && !r.isThere(d.origin) {
		r.skip(path, t, errOrigin)
		return
	}
	d.disturb()
	r.missesMoves.Store(true)
	if isDelivered := d.kind() == fileset.Maildir && strings.HasSuffix(d.path, "/tmp"); isDelivered {
		return
	}
	r.vanished.Add(1)
	if name, inside := strings.CutPrefix(path, d.path+"/"); inside {
		r.gone.add(d, name)
	}
	r.report.Tell(snapshot.Event{Path: path, Type: t, Action: snapshot.Vanished})
}

// maxGone is how many vanished names are remembered. Further ones are only counted, even if their files are stored.
const maxGone = 1 << 18

// fileNumber names a file whatever it is called, as listings do.
type fileNumber struct{ device, inode uint64 }

// goneNames are the names that were listed, and had vanished at their turn. It is safe for concurrent use.
type goneNames struct {
	mu       sync.Mutex
	byNumber map[fileNumber][]goneFile // the inode is 0 where the listing has not told it
	count    int
}

type goneFile struct {
	path   string // in the snapshot
	listed snapshot.Time
}

func (g *goneNames) add(d *pendingDir, name string) {
	file, number := goneFile{path: d.path + "/" + name}, fileNumber{device: d.dev.Dev()}
	if l := d.listed; l != nil {
		e, _ := l.entries.Find(name)
		file.listed, number.inode = l.opened, e.Inode()
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.count++; g.count > maxGone {
		return
	}
	if g.byNumber == nil {
		g.byNumber = map[fileNumber][]goneFile{}
	}
	g.byNumber[number] = append(g.byNumber[number], file)
}

// copyFrom begins with the names of a pass that has ended.
func (g *goneNames) copyFrom(earlier *goneNames) {
	g.byNumber, g.count = maps.Clone(earlier.byNumber), earlier.count
}

// forgetMoved takes back the vanished names of a file that the walk has found again, and returns their number.
func (g *goneNames) forgetMoved(number fileNumber, mtime snapshot.Time) int64 {
	g.mu.Lock()
	defer g.mu.Unlock()
	names := g.byNumber[number]
	if len(names) == 0 || number.inode == 0 {
		return 0
	}
	if listed := names[0].listed; !mtime.Settled(snapshot.Span{From: listed, To: listed}) { // a new file may have got the number
		return 0
	}
	delete(g.byNumber, number)
	return int64(len(names))
}

// paths returns the first of the vanished paths.
func (g *goneNames) paths() (all [][]byte) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, names := range g.byNumber {
		for _, file := range names {
			all = append(all, []byte(file.path))
		}
	}
	slices.SortFunc(all, bytes.Compare)
	return all[:min(len(all), snapshot.MaxFailures)]
}
