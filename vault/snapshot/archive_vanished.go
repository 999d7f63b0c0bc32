package snapshot

import (
	"bytes"
	"context"
	"io/fs"
	"os"
	"slices"
	"strings"
	"sync"
)

// origin is a given folder or a mounted disk, as the walk found it.
type origin struct {
	path string // in the file system
	info fs.FileInfo
}

// isThere reports whether the path of an origin still leads to the same folder.
func (r *archiving) isThere(o *origin) bool {
	now, err := r.systems.stat(o.path)
	return err == nil && os.SameFile(o.info, now)
}

// vanish counts what was removed since its folder d was listed. If the origin of d has gone too, the
// source was lost, not a file removed: then it is listed as unread.
func (r *archiving) vanish(d *pendingDir, path string, t Type) {
	if d.origin != nil && !r.isThere(d.origin) {
		r.skip(path, t, errOrigin)
		return
	}
	r.vanished.Add(1)
	if name, inside := strings.CutPrefix(path, d.path+"/"); inside {
		r.gone.add(d, name)
	}
	r.report.tell(Event{Path: path, Type: t, Action: Vanished})
}

// maxGone is how many vanished names are remembered. Further ones are only counted, even if their files are stored.
const maxGone = 1 << 18

// goneNames are the names that were listed, and had vanished at their turn. It is safe for concurrent use.
type goneNames struct {
	mu       sync.Mutex
	byFolder map[string]map[string]goneFile // by path in the snapshot, and by name
	count    int
}

// goneFile is what the listing has told of a vanished name.
type goneFile struct {
	number fileNumber
	listed Time
}

func (g *goneNames) add(d *pendingDir, name string) {
	var file goneFile
	if l := d.listed; l != nil {
		e, _ := l.entries.find(name)
		file = goneFile{fileNumber{l.stamp.Device, e.inode}, l.opened}
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.count++; g.count > maxGone {
		return
	}
	if g.byFolder == nil {
		g.byFolder = map[string]map[string]goneFile{}
	}
	if g.byFolder[d.path] == nil {
		g.byFolder[d.path] = map[string]goneFile{}
	}
	g.byFolder[d.path][strings.Clone(name)] = file
}

func (g *goneNames) anyIn(folder string) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return len(g.byFolder[folder]) > 0
}

func (g *goneNames) has(folder, name string) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	_, found := g.byFolder[folder][name]
	return found
}

// areAllIn reports whether a later listing of a folder has all that had vanished in it: under the same name, or under
// another that is no new file with its number.
func (g *goneNames) areAllIn(folder string, now entryList, isNew func(entry) bool) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	if len(g.byFolder[folder]) == 0 {
		return g.count <= maxGone
	}
	byInode := map[uint64]entry{}
	for _, e := range now {
		byInode[e.inode] = e
	}
	for name, file := range g.byFolder[folder] {
		renamed := byInode[file.number.inode]
		if !now.has(name) && (renamed.inode == 0 || isNew(renamed)) {
			return false
		}
	}
	return true
}

// listedAt returns when the vanished files were listed.
func (g *goneNames) listedAt() map[fileNumber]Time {
	g.mu.Lock()
	defer g.mu.Unlock()
	all := map[fileNumber]Time{}
	for _, names := range g.byFolder {
		for _, file := range names {
			all[file.number] = latest(all[file.number], file.listed)
		}
	}
	return all
}

// paths returns the first of the vanished paths.
func (g *goneNames) paths() (all [][]byte) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for folder, names := range g.byFolder {
		for name := range names {
			all = append(all, []byte(folder+"/"+name))
		}
	}
	slices.SortFunc(all, bytes.Compare)
	return all[:min(len(all), MaxFailures)]
}

// forgetMoved takes back the vanished names whose files the snapshot has under any name. It is for when all reading has ended.
func (r *archiving) forgetMoved(ctx context.Context) error {
	type goneName struct {
		folder, name string
		listed       Time
	}
	byNumber := map[fileNumber][]goneName{}
	for folder, names := range r.gone.byFolder {
		for name, file := range names {
			if file.number.inode != 0 {
				byNumber[file.number] = append(byNumber[file.number], goneName{folder, name, file.listed})
			}
		}
	}
	if len(byNumber) == 0 {
		return nil
	}
	return r.log.each(ctx, func(f loggedFolder) error {
		entries, err := r.log.listing(f)
		namesOf := func(e entry) []goneName { return byNumber[fileNumber{f.Stamp.Device, e.inode}] }
		if err != nil || !slices.ContainsFunc(entries, func(e entry) bool { return namesOf(e) != nil }) {
			return err
		}
		return r.log.nodes(f, func(n *Node) error {
			e, _ := entries.find(string(n.Name))
			for _, g := range namesOf(e) {
				isOld := n.MTime.settled(Span{g.listed, g.listed}) // a new file may have got the number
				if isOld && r.gone.has(g.folder, g.name) {
					delete(r.gone.byFolder[g.folder], g.name)
					r.vanished.Add(-1)
				}
			}
			return nil
		})
	})
}
