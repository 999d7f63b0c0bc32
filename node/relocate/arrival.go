package relocate

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/linkguard"
	"holdfast/internal/system/owner"
	"holdfast/node/identity"
	"holdfast/node/nodeconfig"
	"holdfast/store/disk"
)

// What the new folder keeps until it is opened.
const (
	arrivalName  = identity.ArrivalName
	manifestName = "move.list" // the entries of the sealed folder
)

// arrivedName is what arrivalName becomes when the folder is opened. Only its presence is read.
const arrivedName = "moved-in"

// arrival is a folder to which a node is moving.
type arrival struct {
	ID       string            `json:"id"` // random; it no longer counts once the node can run here
	Node     string            `json:"node"`
	Volumes  map[string]string `json:"volumes"`  // the path of each extra volume; empty for the usual one
	Complete bool              `json:"complete"` // all of the manifest has arrived

	dir   string
	user  *nodeUser
	fresh []string            // the volumes that the sender has named just now, and that were empty
	roots map[string]*os.Root // of the folder and of each volume
}

// readArrival returns one without an ID if no move has begun.
func readArrival(dir string) (*arrival, error) {
	user, err := userOf(dir)
	if err != nil {
		return nil, err
	}
	a := &arrival{dir: dir, user: user}
	text, err := readGuarded(filepath.Join(dir, arrivalName), maxLine)
	if err == nil {
		err = json.Unmarshal(text, a)
	}
	if err == nil {
		err = a.checkVolumes()
	}
	if unlessMissing(err) != nil {
		return nil, fmt.Errorf("read %s: %w", filepath.Join(dir, arrivalName), err)
	}
	return a, nil
}

func (a *arrival) checkVolumes() error {
	for name, path := range a.Volumes {
		v := nodeconfig.VolumeConfig{Name: name, Path: a.pathOf(name), Capacity: 1, ID: fmt.Sprintf("%032d", 0)}
		if name == nodeconfig.MainVolume || v.Check() != nil {
			return fmt.Errorf("volume %q needs a plain name and an absolute path, not %q", name, path)
		}
	}
	return nil
}

func (a *arrival) save() error {
	text, err := json.Marshal(a)
	if err != nil {
		return err
	}
	return atomicfile.WriteOwned(filepath.Join(a.dir, arrivalName), append(text, '\n'), 0o600)
}

// pathOf returns where a volume is. The usual place ends in "volume", which a copy of the node's keys leaves out.
func (a *arrival) pathOf(volume string) string {
	switch {
	case volume == inFolder:
		return a.dir
	case volume == nodeconfig.MainVolume:
		return filepath.Join(a.dir, nodeconfig.VolumeName)
	case a.Volumes[volume] != "":
		return a.Volumes[volume]
	}
	return filepath.Join(a.dir, "disks", volume, nodeconfig.VolumeName)
}

func (a *arrival) volumes() []string {
	all := []string{inFolder, nodeconfig.MainVolume}
	for name := range a.Volumes {
		all = append(all, name)
	}
	return all
}

// openRoots confines all writes to the folder and its volumes. The caller calls closeRoots, also after an error.
func (a *arrival) openRoots() error {
	a.roots = map[string]*os.Root{}
	for _, volume := range a.volumes() {
		root, err := linkguard.OpenRoot(a.pathOf(volume))
		if err != nil {
			return err
		}
		a.roots[volume] = root
		if err := a.claim(volume, root); err != nil {
			return err
		}
	}
	return nil
}

// claim gives the node's user an empty volume that is in its usual place, or that the sender has just named. It
// refuses a volume elsewhere that is not that user's.
func (a *arrival) claim(volume string, root *os.Root) error {
	if a.Volumes[volume] == "" {
		return a.user.takeEmpty(root, ".")
	}
	if slices.Contains(a.fresh, volume) {
		if err := a.user.takeEmpty(root, "."); err != nil {
			return err
		}
	}
	info, err := root.Stat(".")
	if err != nil {
		return err
	}
	return a.user.checkOwns(a.pathOf(volume), info)
}

func (a *arrival) closeRoots() {
	for _, root := range a.roots {
		_ = root.Close() // nothing is written through it
	}
}

func (a *arrival) makeVolumes() error {
	for _, volume := range a.volumes() {
		if err := makeFolder(a.pathOf(volume), 0o700); err != nil {
			return err
		}
	}
	return nil
}

// makeFolder durably makes a folder. The node's user can pass through the parents that root makes for it.
func makeFolder(path string, mode fs.FileMode) error {
	parent := filepath.Dir(path)
	if parent != path && !exists(parent) {
		if err := makeFolder(parent, 0o755); err != nil {
			return err
		}
	}
	if err := owner.MkdirAll(path, mode); err != nil {
		return err
	}
	return syncDir(parent)
}

// hasKeys reports whether a node can run in the folder, or has run there.
func (a *arrival) hasKeys() bool { return exists(a.dir, identity.KeysName) || identity.IsSealed(a.dir) }

// restage takes back what an interrupted Open has done before it reached the keys.
func (a *arrival) restage(ctx context.Context) error {
	if !a.Complete {
		return nil
	}
	main := a.pathOf(nodeconfig.MainVolume)
	return steps(ctx,
		func() error { return remove(a.dir, nodeconfig.ConfigName) },
		func() error { return rename(main, disk.MarkerName, disk.MarkerName+stagedSuffix) },
		func() error { return rename(main, nodeconfig.LedgerName, nodeconfig.LedgerName+stagedSuffix) })
}

func (a *arrival) readManifest() ([]entry, error) {
	f, err := openGuarded(filepath.Join(a.dir, manifestName))
	if err != nil {
		return nil, err
	}
	defer f.Close()
	_, entries, err := readList(bufio.NewReaderSize(f, maxLine))
	return entries, err
}

func (a *arrival) writeManifest(entries []entry) error {
	f, err := atomicfile.Create(filepath.Join(a.dir, manifestName))
	if err != nil {
		return err
	}
	w := bufio.NewWriter(f)
	if err := errors.Join(writeList(w, true, entries), w.Flush()); err != nil {
		return errors.Join(err, f.Abort())
	}
	return f.Commit()
}

// eachUnlisted calls f for what is not listed, in the folders that hold nothing but a node's shards, votes, logs or keys.
func (a *arrival) eachUnlisted(whole bool, listed map[key]bool, f func(e entry) error) error {
	var tops []entry
	for _, volume := range a.volumes()[1:] {
		for _, name := range bulkFolders() {
			tops = append(tops, entry{Volume: volume, Name: name})
		}
	}
	if whole {
		tops = append(tops, entry{Name: identity.KeysName},
			entry{Volume: nodeconfig.MainVolume, Name: nodeconfig.LedgerName}, entry{Volume: nodeconfig.MainVolume, Name: nodeconfig.LogsName})
	}
	for _, top := range tops {
		err := fs.WalkDir(a.roots[top.Volume].FS(), top.stored(), func(name string, d fs.DirEntry, err error) error {
			e := entry{Volume: top.Volume, Name: top.Name + name[len(top.stored()):]}
			if err != nil || listed[e.key()] {
				return unlessMissing(err)
			}
			if err := f(e); err != nil || !d.IsDir() {
				return err
			}
			return fs.SkipDir
		})
		if err != nil {
			return err
		}
	}
	return nil
}

func keysOf(entries []entry) map[key]bool {
	listed := make(map[key]bool, len(entries))
	for _, e := range entries {
		listed[e.key()] = true
	}
	return listed
}

func unlessMissing(err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}
