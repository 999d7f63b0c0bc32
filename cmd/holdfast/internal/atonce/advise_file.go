package atonce

import (
	"context"
	"crypto/sha256"
	"errors"
	"slices"
	"strings"

	"holdfast/internal/format/prose"
	"holdfast/internal/visible"
	"holdfast/seal"
	"holdfast/vault"
	"holdfast/vault/catalog"
	"holdfast/vault/snapshot"
)

// This file holds which file is named as one that may have been backed up by mistake: the largest one that only older
// snapshots have. A file of a newest snapshot is never named, by its path or by its content.

// A file is large if the vault's space, with redundancy, is at most largeShare times its size.
const largeShare = 20

// mostMoved is what a rewrite stores again as a rule, with redundancy: the rest of the segments at both ends of a file.
const mostMoved = 2 * 2 * 32 << 20

// largeFile advises to take that file out, if the owner has no use for it.
func (v *adviser) largeFile(ctx context.Context) (bool, error) {
	all, err := v.session.Catalog.Snapshots(ctx, catalog.Filter{})
	if err != nil {
		return false, err
	}
	newest, older := splitNewest(all)
	older = slices.DeleteFunc(older, func(snap catalog.Snapshot) bool { return snap.Link.Entry.Lane != v.session.Device() })
	d, err := sortByWaits(ctx, v.session, "snapshot", older)
	if err != nil || len(d.Going) == 0 {
		return false, err
	}
	search := fileSearch{session: v.session, least: max(worthFreeing, v.used/largeShare), trees: map[seal.ChunkID]bool{}, contents: map[[sha256.Size]byte]bool{}}
	path, size, err := search.largestOnlyIn(ctx, d.Going, newest)
	if err != nil || path == "" {
		return false, err
	}
	if lack := v.lackOfRoom(min(mostMoved, max(0, v.used-size))); lack != "" {
		v.app.Say("taking a file out of backups may first need up to %s; deleting a whole backup needs none", lack)
	}
	v.app.Say("only older backups still have %s, a file of %s; if you need no backup of it, next: %v", path, prose.FormatSize(size), rewriteCommand(v.kitFile, path))
	return true, nil
}

// splitNewest returns the newest complete snapshot of each source, and the others that can be read.
func splitNewest(all []catalog.Snapshot) (newest, older []catalog.Snapshot) {
	for _, snap := range slices.Backward(catalog.InOrder(all)) {
		switch {
		case !snap.Open:
		case snap.Info.Partial, slices.ContainsFunc(newest, snap.SameSource):
			older = append(older, snap)
		default:
			newest = append(newest, snap)
		}
	}
	return newest, older
}

// fileSearch reads each folder once, however many snapshots have it.
type fileSearch struct {
	session  *vault.Session
	least    int64 // bytes of a large file
	trees    map[seal.ChunkID]bool
	contents map[[sha256.Size]byte]bool // of the large files that were met
}

type largeFile struct {
	path string
	size int64
}

// largestOnlyIn returns an empty path if it finds none.
func (f fileSearch) largestOnlyIn(ctx context.Context, older, newest []catalog.Snapshot) (path string, size int64, _ error) {
	if _, err := f.unmet(ctx, newest); err != nil {
		return "", 0, err
	}
	files, err := f.unmet(ctx, older)
	if err != nil {
		return "", 0, err
	}
	for _, file := range files {
		if file.size <= size || !isOwnPattern(file.path) {
			continue
		}
		isPresent, err := f.anyHas(ctx, newest, file.path)
		if err != nil {
			return "", 0, err
		}
		if !isPresent {
			path, size = file.path, file.size
		}
	}
	return path, size, nil
}

// unmet returns the large files of some snapshots whose content no earlier call has met.
func (f fileSearch) unmet(ctx context.Context, snaps []catalog.Snapshot) (files []largeFile, _ error) {
	visit := func(path string, n *snapshot.Node) error {
		if n.Type == snapshot.Dir {
			if f.trees[n.Tree] {
				return snapshot.SkipDir
			}
			f.trees[n.Tree] = true
		}
		if n.Type != snapshot.File || n.Size < f.least {
			return nil
		}
		if content := sha256.Sum256(slices.Concat(n.Content, n.List)); !f.contents[content] {
			f.contents[content], files = true, append(files, largeFile{path, n.Size})
		}
		return nil
	}
	for _, snap := range snaps {
		if err := f.walk(ctx, snap, "/", visit); err != nil {
			return nil, err
		}
	}
	return files, nil
}

var errFound = errors.New("the path exists")

func (f fileSearch) anyHas(ctx context.Context, snaps []catalog.Snapshot, path string) (bool, error) {
	for _, snap := range snaps {
		switch err := f.walk(ctx, snap, path, func(string, *snapshot.Node) error { return errFound }); {
		case errors.Is(err, errFound):
			return true, nil
		case !errors.Is(err, snapshot.ErrNotFound):
			return false, err
		}
	}
	return false, nil
}

func (f fileSearch) walk(ctx context.Context, snap catalog.Snapshot, path string, visit func(string, *snapshot.Node) error) error {
	view, err := f.session.Catalog.Read(ctx, snap, nil)
	if err != nil {
		return err
	}
	defer view.Close()
	return snapshot.Walk(ctx, view, snap.Info.Root, path, visit)
}

// isOwnPattern reports whether a path, printed as the value of --exclude, selects itself and nothing else.
func isOwnPattern(path string) bool {
	isPlain := visible.Text(path) == path && strings.TrimSpace(path) == path
	return isPlain && !strings.ContainsAny(path, "*?[\\'\n\t")
}
