package relocate

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/zeebo/blake3"

	"holdfast/internal/prose"
	"holdfast/internal/system/diskspace"
	"holdfast/node/nodeconfig"
)

const (
	// partName is the file that is being received, at the top of its volume.
	partName = "part" + stagedSuffix
	// spareRoom is what a node needs to start beyond its files.
	spareRoom = 64 << 20
	// indexName is a volume's list of its shards. A node makes it anew if it is missing.
	indexName = "index.db"
)

// Receive is the new folder's end of a move. It returns when the sender closes the stream. A failure is told to
// the sender as well. No node can run in dir before [Open].
func Receive(ctx context.Context, dir string, r io.Reader, w io.Writer) error {
	in, hangUp := interruptible(r)
	defer hangUp()
	s := newStream(in, w)
	err := receive(ctx, dir, s, hangUp)
	if err != nil {
		_ = s.answer(reply{Error: err.Error()}) // the sender may be gone
	}
	return err
}

func receive(ctx context.Context, dir string, s stream, hangUp func()) (err error) {
	h, err := readLine[hello](s.r)
	if err != nil {
		return err
	}
	if dir, err = filepath.Abs(dir); err != nil {
		return err
	}
	if _, err := admit(dir, h); err != nil { // before the lock, which leaves a file
		return err
	}
	unlock, err := takeOver(ctx, dir, hangUp)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, unlock()) }()
	a, err := admit(dir, h)
	if err != nil {
		return err
	}
	defer a.closeRoots()
	if err := a.begin(ctx); err != nil {
		return err
	}
	r := receiver{a, s, make([]byte, maxChunk), h.Rest}
	for err = s.answer(reply{Folder: a.ID}); err == nil; err = r.pass(ctx) {
		if _, ended := s.r.Peek(1); ended != nil {
			return nil
		}
	}
	return err
}

type receiver struct {
	*arrival
	stream stream
	buffer []byte
	rest   map[string]int64 // see hello
}

func (r receiver) pass(ctx context.Context) error {
	whole, entries, err := readList(r.stream.r)
	if err != nil {
		return err
	}
	if slices.ContainsFunc(entries, func(e entry) bool { return r.roots[e.Volume] == nil }) {
		return errors.New("the node's volumes have changed meanwhile")
	}
	lacks, err := r.prepare(ctx, whole, entries)
	if err != nil {
		return err
	}
	files, keys := wanted(entries, lacks)
	listed := keysOf(entries)
	return steps(ctx,
		func() error { return r.checkRoom(whole, files) },
		func() error { return r.stream.answer(reply{}, lacks...) },
		func() error { return r.storeAll(ctx, files, listed) },
		func() error { return r.stream.answer(reply{}) },
		func() error { return r.storeAll(ctx, keys, listed) },
		func() error {
			if !whole {
				return nil
			}
			if err := r.dropIndexes(files, listed); err != nil {
				return err
			}
			return r.complete(ctx, slices.DeleteFunc(entries, func(e entry) bool { return !listed[e.key()] }))
		},
		func() error { return r.stream.answer(reply{}) })
}

// prepare removes what the old folder no longer has, makes the folders, and marks the files that are lacking.
func (r receiver) prepare(ctx context.Context, whole bool, entries []entry) (lacks []byte, err error) {
	r.Complete = false
	if err := steps(ctx, r.save, func() error { return r.prune(whole, entries) }); err != nil {
		return nil, err
	}
	lacks = make([]byte, len(entries))
	for i, e := range entries {
		root := r.roots[e.Volume]
		if !e.isAt(ctx, root) {
			lacks[i] = 1
			err = steps(ctx, func() error { return root.RemoveAll(e.stored()) })
			if err == nil && e.Dir {
				err = root.Mkdir(e.stored(), e.mode())
			}
		}
		if err == nil && e.Dir {
			err = r.user.takeEmpty(root, e.stored())
		}
		if err != nil {
			return nil, err
		}
	}
	return lacks, nil
}

// prune removes only what a move has put there. The manifest notes that before the files come.
func (r receiver) prune(whole bool, entries []entry) error {
	listed := keysOf(entries)
	drop := func(e entry) error { return r.roots[e.Volume].RemoveAll(e.stored()) }
	if err := r.eachUnlisted(whole, listed, drop); err != nil || !whole {
		return err
	}
	earlier, _ := r.readManifest() // a damaged one is replaced
	for _, e := range earlier {
		if listed[e.key()] || e.Dir || r.roots[e.Volume] == nil {
			continue
		}
		if err := drop(e); err != nil {
			return err
		}
	}
	return r.writeManifest(entries)
}

// checkRoom adds up the volumes that lie in the node's folder, and so on one disk. The first copy also needs the
// room for the last one.
func (r receiver) checkRoom(whole bool, files []entry) error {
	byVolume, needs := map[string]int64{}, map[string]int64{}
	for volume, size := range r.rest {
		if !whole && r.roots[volume] != nil {
			byVolume[volume] = min(max(size, 0), nodeconfig.MaxCapacity)
		}
	}
	for _, e := range files {
		byVolume[e.Volume] = min(byVolume[e.Volume]+e.Size, nodeconfig.MaxCapacity)
	}
	for volume, size := range byVolume {
		path := r.pathOf(volume)
		if within(path, r.dir) && diskspace.Measure(path).Size == diskspace.Measure(r.dir).Size {
			path = r.dir
		}
		needs[path] += size
	}
	for path, size := range needs {
		if free, need := diskspace.Free(path), size+spareRoom; free < need {
			return fmt.Errorf("%w: %s has %s free, and needs %s", ErrNoRoom, path, prose.FormatSize(free), prose.FormatSize(need))
		}
	}
	return nil
}

// storeAll takes the shards that the sender withdraws off the list.
func (r receiver) storeAll(ctx context.Context, files []entry, listed map[key]bool) error {
	for _, e := range files {
		stored, err := r.store(ctx, e)
		if err != nil {
			return err
		}
		if !stored {
			delete(listed, e.key())
		}
	}
	return nil
}

// dropIndexes removes the index of each volume that lacks a shard. The node would otherwise list that shard in
// audits until its next scrub, and the network would not rebuild it.
func (r receiver) dropIndexes(files []entry, listed map[key]bool) error {
	for _, e := range files {
		if index := (key{e.Volume, indexName}); !listed[e.key()] && listed[index] {
			delete(listed, index)
			if err := r.roots[e.Volume].Remove(indexName); err != nil {
				return err
			}
		}
	}
	return nil
}

// store gives a file its name only when all of it is on the disk.
func (r receiver) store(ctx context.Context, e entry) (stored bool, err error) {
	root, h := r.roots[e.Volume], blake3.New()
	if err := unlessMissing(root.Remove(partName)); err != nil {
		return false, err
	}
	f, err := root.OpenFile(partName, os.O_CREATE|os.O_EXCL|os.O_WRONLY, e.mode())
	if err != nil {
		return false, err
	}
	r.user.takeNew(f)
	w := io.Writer(f)
	if !e.isBulk() {
		w = io.MultiWriter(f, h)
	}
	stored, err = r.stream.readFile(w, e.Size, r.buffer)
	switch err = errors.Join(err, f.Sync(), f.Close()); {
	case err != nil:
		return false, errors.Join(err, root.Remove(partName))
	case !stored && e.isBulk():
		return false, root.Remove(partName)
	case !e.isBulk() && !bytes.Equal(h.Sum(nil), e.Digest), !stored:
		return false, fmt.Errorf("%s has changed on its way", e.Name)
	}
	return true, steps(ctx,
		func() error { return root.Chtimes(partName, time.Time{}, time.Unix(0, e.Time)) },
		func() error { return root.Rename(partName, e.stored()) })
}

// complete makes all names durable, and then notes that the folder may be opened.
func (r receiver) complete(ctx context.Context, entries []entry) error {
	folders := slices.DeleteFunc(slices.Clone(entries), func(e entry) bool { return !e.Dir })
	for volume, root := range r.roots {
		if err := unlessMissing(root.Remove(partName)); err != nil { // a crash may have left it
			return err
		}
		folders = append(folders, entry{Volume: volume})
	}
	for _, e := range folders {
		if err := syncDir(filepath.Join(r.pathOf(e.Volume), e.stored())); err != nil {
			return err
		}
	}
	r.Complete = true
	return steps(ctx, func() error { return r.writeManifest(entries) }, r.save)
}
