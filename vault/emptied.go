package vault

import (
	"bytes"
	"context"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"holdfast/internal/atomicfile"
	"holdfast/vault/catalog"
	"holdfast/vault/local"
	"holdfast/vault/object"
	"holdfast/vault/snapshot"
)

// ErrEmptyStream says that a stream had no bytes, and that no snapshot was made of it.
var ErrEmptyStream = errors.New("the stream was empty; no snapshot was made")

// emptied returns what held files in the last snapshot of this source and holds none now:
// snapshot.Snapshot.Emptied. These are given paths, and folders below them at which another
// file system was mounted. Empty files count as none: a dump that has failed leaves one, and people
// put one where a disk is to be mounted. Of a list only folders count: that one of its files is gone
// is listed as unread.
func (c *commit) emptied(ctx context.Context, stats snapshot.Stats) [][]byte {
	c.noting.Lock()
	defer c.noting.Unlock()
	before, now, meant := c.heldBefore(), filled{}, filled{}
	begun := c.heldRows(c.begunID())
	maps.Copy(before, begun)
	sure := c.knowsRules() // before tells all; else it may be of other rules
	withoutFiles, withoutBytes := c.archiver.Bare()
	bare, blank, listed := setOf(withoutFiles), setOf(withoutBytes), setOf(c.job.Archive.Listed)
	last := lastHeld{commit: c}
	defer last.close()
	anyJob, gained := c.heldByOtherJobs(), c.gainedSince()
	heldSince := func(path string) bool { // this job's rows may be older than the last snapshot
		return isVacant(path) && (anyJob[c.pathID(path)] || !listed[path] && last.held(ctx, path, false))
	}
	var out [][]byte
	for _, p := range c.common.Paths {
		path := string(p)
		switch {
		case stats.Bytes > 0 && !blank[path]:
			if !listed[path] || isFolder(path) {
				now.add(c.pathID(path))
			}
		case c.job.AllowEmpty:
			meant.add(c.pathID(path))
		case before[c.pathID(path)] && (sure || begun[c.pathID(path)] || bare[path] || stats.Bytes == 0 || isVacant(path)),
			!sure && !listed[path] && last.held(ctx, path, bare[path]), heldSince(path), gained(path) && isVacant(path):
			now.add(c.pathID(path))
			out = append(out, p)
		}
	}
	mounted, gone := c.archiver.Mounted()
	c.keepMountPoints(slices.Concat(mounted, gone))
	for _, p := range mounted {
		now.add(c.pathID(p))
	}
	for _, p := range gone {
		if c.job.AllowEmpty {
			meant.add(c.pathID(p))
			continue
		}
		now.add(c.pathID(p))
		out = append(out, []byte(p))
	}
	if !c.job.AllowEmpty && (len(out) > 0 || stats.Unread > stats.Attributes) {
		maps.Copy(now, before) // what lies behind the rest was not seen: a disk that fails today may be gone tomorrow
	}
	c.keepHeld(now, meant, c.archiver.Omitted())
	return out[:min(len(out), snapshot.MaxEmptied)]
}

func setOf(paths []string) map[string]bool {
	out := make(map[string]bool, len(paths))
	for _, p := range paths {
		out[p] = true
	}
	return out
}

func isFolder(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}

// isVacant reports whether a path is an empty file, or looks like a mount point without its disk. No
// exclusion explains that nothing of it is stored.
func isVacant(path string) bool {
	blank := func(info fs.FileInfo, err error) bool {
		return err == nil && info.Mode().IsRegular() && info.Size() == 0
	}
	if !isFolder(path) {
		return blank(os.Stat(path))
	}
	items, err := os.ReadDir(path)
	return err == nil && !slices.ContainsFunc(items, func(item fs.DirEntry) bool {
		return item.Name() != "lost+found" && !(item.Type().IsRegular() && blank(item.Info()))
	})
}

func isMissing(path string) bool {
	_, err := os.Lstat(path)
	return errors.Is(err, fs.ErrNotExist)
}

// gainedSince tells which paths have begun to hold files since this source last found them empty: the
// machine may have had another name meanwhile. A given name stands for another machine.
func (c *commit) gainedSince() func(path string) bool {
	rows := c.heldRows(c.anyNameID())
	return func(path string) bool { return c.common.OwnName && !c.common.Within && rows[c.gainedID(path)] }
}

// heldByOtherJobs returns the rows of the job of this source that ran last. For new rules it returns
// those of all its jobs: the last one may leave out a disk that this one stored before it was changed.
func (c *commit) heldByOtherJobs() filled {
	source := c.source()
	if c.knowsRules() {
		return c.heldRows(source)
	}
	return c.rowsBeginning(source[:8])
}

// wasMounted returns ArchiveOptions.WasMounted. It also knows the disks that another job of this source,
// or one under another host name, has found since this one last ran.
func (c *commit) wasMounted() func(path string) bool {
	held, anyJob, gained := c.heldBefore(), c.heldByOtherJobs(), c.gainedSince()
	maps.Copy(held, c.heldRows(c.begunID()))
	return func(path string) bool {
		id := c.pathID(path)
		return held[id] || (anyJob[id] || gained(path)) && !c.job.Archive.OneFileSystem && (isVacant(path) || isMissing(path))
	}
}

// lastHeld looks into the last complete snapshot of the source and the checkpoints since, which it
// opens when it is asked. Without a complete one it looks under the machine's other names: a container
// may have a new name each night, and no notes.
type lastHeld struct {
	*commit
	looked bool
	snaps  []catalog.Snapshot // empty if there is none, or they cannot be read
	source *object.Reader
}

func (l *lastHeld) open(ctx context.Context) {
	l.looked = true
	if l.CheckRead() != nil {
		return
	}
	earlier, err := l.earlier(ctx)
	if n := len(earlier); err == nil && (n == 0 || earlier[n-1].Info.Partial) && l.common.OwnName && !l.common.Within {
		earlier, err = l.earlierUnder(ctx, true)
	}
	if err == nil && len(earlier) > 0 {
		l.snaps, l.source = earlier, l.Content.Reader(nil)
	}
}

func (l *lastHeld) close() {
	if l.source != nil {
		l.source.Close()
	}
}

// held reports whether there is a file at the path, or below; unless empty ones count, one
// with a size. False if that cannot be read.
func (l *lastHeld) held(ctx context.Context, path string, emptyOnes bool) bool {
	if !l.looked {
		l.open(ctx)
	}
	return slices.ContainsFunc(l.snaps, func(snap catalog.Snapshot) bool { return l.heldIn(ctx, snap.Info, path, emptyOnes) })
}

func (l *lastHeld) heldIn(ctx context.Context, info snapshot.Snapshot, path string, emptyOnes bool) bool {
	if slices.ContainsFunc(info.Emptied, func(p []byte) bool { return string(p) == path }) {
		return true
	}
	found := false
	err := snapshot.Walk(ctx, l.source, info.Root, snapshot.PathIn(path), func(_ string, n *snapshot.Node) error {
		if n.Type == snapshot.File && (emptyOnes || n.Size > 0) {
			found = true
			return errFound
		}
		return nil
	})
	if err != nil && !found && !errors.Is(err, snapshot.ErrNotFound) {
		l.Warn("%s holds no files; cannot check now whether it held any in the last snapshot (%v)", path, err)
	}
	return found
}

var errFound = errors.New("found")

// filled are the paths that held files when a source was last backed up from here, by pathID. A
// device that cannot read its own snapshots has nothing else to tell it.
type filled map[[16]byte]bool

func (h filled) add(id [16]byte) { h[id] = true }

func (c *commit) pathID(path string) [16]byte { return c.idUnder(c.common.Host, path) }

func (c *commit) idUnder(host string, paths ...string) [16]byte {
	return snapshot.SourceID(c.Profile.Keys, host, paths)
}

// The file has a row for each path of each source: source and path. It stands beside the profile:
// without it no disk is missed. Long lists have a second file, since their rows would displace all
// others.
const (
	heldName      = "held"
	heldListsName = "held-lists"
	heldRow       = 32
	mostHeld      = 1 << 15
	longList      = 100 // paths
)

// anyName stands for the machine whatever it is called: under it is what the last backup of the
// same paths has found in these.
const anyName = ""

// wasRead is in the place of a path, for a source that may hold nothing.
var wasRead [16]byte

// heldPaths returns the file for this job's rows, and then the other one.
func (c *commit) heldPaths() []string {
	dir := c.Home.VaultDir(c.Profile.Name)
	paths := []string{filepath.Join(dir, heldName), filepath.Join(dir, heldListsName)}
	if len(c.common.Paths) > longList { // from a file, or from a pattern of the shell
		slices.Reverse(paths)
	}
	return paths
}

// jobID names this source as it is backed up by these rules. All jobs of one source begin with the same
// half of its name.
func (c *commit) jobID() [16]byte {
	id, rules := c.source(), c.idUnder("", c.job.Archive.Rules()...)
	copy(id[8:], rules[8:])
	return id
}

// begunID names the rows that the checkpoints of this job leave until its first backup is complete. No
// other job replaces them.
func (c *commit) begunID() [16]byte {
	id := c.jobID()
	id[15] ^= 1
	return id
}

// knowsRules reports whether this source was backed up by the same rules before.
func (c *commit) knowsRules() bool { return len(c.heldRows(c.jobID())) > 0 }

// heldBefore returns the rows of this source: those of the last backup by the same rules, since one
// that leaves a disk out knows nothing of it; or else of any. Where a machine has another name than
// before, as a container has each time, the paths count that were given, and the disks below them.
func (c *commit) heldBefore() filled {
	out := c.heldRows(c.jobID())
	if len(out) == 0 {
		out = c.heldRows(c.source())
	}
	if len(out) > 0 || c.common.Within {
		return out
	}
	before := c.heldRows(c.anyNameID())
	for _, path := range append(catalog.Texts(c.common.Paths), c.mountPoints()...) {
		if before[c.idUnder(anyName, path)] || before[c.gainedID(path)] {
			out.add(c.pathID(path))
		}
	}
	return out
}

func (c *commit) heldRows(source [16]byte) filled { return c.rowsBeginning(source[:]) }

func (c *commit) rowsBeginning(prefix []byte) filled {
	out := filled{}
	for _, file := range c.heldPaths() {
		p, _ := local.ReadLimited(file, mostHeld*heldRow)
		for row := range slices.Chunk(p[:len(p)-len(p)%heldRow], heldRow) {
			if bytes.HasPrefix(row, prefix) {
				out.add([16]byte(row[16:]))
			}
		}
		if len(out) > 0 {
			break
		}
	}
	return out
}

// keepHeld replaces them, and takes from the other jobs of this source what is meant to be empty. If
// there is no room for all, sources go that come up least.
func (c *commit) keepHeld(now, meant filled, omitted *snapshot.Omitted) {
	now.add(wasRead)
	next := map[[16]byte]filled{c.begunID(): {}}
	scope := snapshot.Snapshot{Paths: c.common.Paths, Omitted: omitted}.Scope()
	c.addAnyName(next, now, func(path string) bool { return meant[c.pathID(path)] || !scope.Omits(snapshot.PathIn(path)) })
	next[c.source()], next[c.jobID()] = now, now
	c.replaceRows(next, meant)
}

func (c *commit) anyNameID() [16]byte { return c.idUnder(anyName, catalog.Texts(c.common.Paths)...) }

// gainedID takes the place of a path's ID under anyName from when a source first finds files in it, until
// one finds none. So of machines that share a profile, one that lacks the path has to allow that only once.
func (c *commit) gainedID(path string) [16]byte {
	id := c.idUnder(anyName, path)
	id[15] ^= 1
	return id
}

// addAnyName adds the rows of anyName to next: those of now, and earlier ones of paths that this run
// has not seen. Seen is nil for a checkpoint, which takes nothing away.
func (c *commit) addAnyName(next map[[16]byte]filled, now filled, seen func(path string) bool) {
	if c.common.Within { // a list holds other files each night
		return
	}
	before, rows := c.heldRows(c.anyNameID()), filled{}
	known := c.heldRows(c.source())
	maps.Copy(known, c.heldRows(c.jobID()))
	for _, path := range append(catalog.Texts(c.common.Paths), c.mountPoints()...) {
		own, id, gained := c.pathID(path), c.idUnder(anyName, path), c.gainedID(path)
		switch {
		case now[own] && !known[own], before[gained] && (now[own] || seen == nil):
			rows.add(gained)
		case now[own], (before[id] || before[gained]) && (seen == nil || !seen(path)):
			rows.add(id)
		}
	}
	next[c.anyNameID()] = rows
}

// keepHeldSoFar adds what holds files in a checkpoint. A disk may not be mounted again after the restart
// that has interrupted its first backup. It does not make the rules known: it has not seen everything.
func (c *commit) keepHeldSoFar() {
	if !c.archiver.HasData() {
		return
	}
	c.noting.Lock()
	defer c.noting.Unlock()
	_, withoutBytes := c.archiver.Bare()
	blank, listed := setOf(withoutBytes), setOf(c.job.Archive.Listed)
	mounted := c.archiver.MountedSoFar()
	paths := slices.DeleteFunc(catalog.Texts(c.common.Paths), func(path string) bool { return blank[path] || listed[path] && !isFolder(path) })
	job := c.jobID()
	if !c.knowsRules() {
		job = c.begunID()
	}
	own, found := c.heldRows(job), filled{}
	for _, path := range slices.Concat(paths, mounted) {
		if id := c.pathID(path); !own[id] {
			found.add(id)
		}
	}
	if len(found) == 0 {
		return
	}
	c.keepMountPoints(mounted)
	maps.Copy(own, found)
	anyJob := c.heldRows(c.source())
	maps.Copy(anyJob, c.heldBefore())
	maps.Copy(anyJob, own)
	next := map[[16]byte]filled{c.source(): anyJob, job: own}
	c.addAnyName(next, own, nil)
	c.replaceRows(next, nil)
}

func (c *commit) replaceRows(next map[[16]byte]filled, meant filled) {
	source, file := c.source(), c.heldPaths()[0]
	old, _ := local.ReadLimited(file, mostHeld*heldRow)
	var p []byte
	for row := range slices.Chunk(old[:len(old)-len(old)%heldRow], heldRow) {
		if next[[16]byte(row)] == nil && !(bytes.Equal(row[:8], source[:8]) && meant[[16]byte(row[16:])]) {
			p = append(p, row...)
		}
	}
	for key, rows := range next {
		for id := range rows {
			p = append(append(p, key[:]...), id[:]...)
		}
	}
	c.note(file, p[max(0, len(p)-mostHeld*heldRow):])
}

// note writes a file so that it survives a power cut, after which a disk is most likely not mounted.
func (c *commit) note(file string, p []byte) {
	if err := atomicfile.WriteFile(file, p, 0o600); err != nil {
		c.Warn("cannot save which paths hold files, so the next backup may not notice an unmounted disk: %v", err)
	}
}

// The rows hold no names, so a second file lists the mount points that backups have passed, newest
// first, each ended by a zero byte. With it a disk is missed even if its mount point has gone too.
const (
	mountsName    = "mounts"
	maxMountsFile = 1 << 20
)

func (c *commit) mountsPath() string {
	return filepath.Join(c.Home.VaultDir(c.Profile.Name), mountsName)
}

func (c *commit) mountPoints() []string {
	p, _ := local.ReadLimited(c.mountsPath(), maxMountsFile)
	return strings.FieldsFunc(string(p), func(r rune) bool { return r == 0 })
}

func (c *commit) keepMountPoints(now []string) {
	if len(now) == 0 {
		return
	}
	var p []byte
	seen := map[string]bool{}
	for _, path := range slices.Concat(now, c.mountPoints()) {
		if !seen[path] && len(p)+len(path) < maxMountsFile {
			seen[path], p = true, append(append(p, path...), 0)
		}
	}
	c.note(c.mountsPath(), p)
}
