package atonce

import (
	"cmp"
	"context"
	"crypto/sha256"
	"slices"
	"strings"

	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/system/shell"
	"holdfast/internal/visible"
	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/vault"
	"holdfast/vault/backuprun"
	"holdfast/vault/catalog"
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
	older = slices.DeleteFunc(older, func(snap catalog.Snapshot) bool { return snap.Link.Entry.Lane != v.session.Replica.Device() })
	d, err := sortByWaits(ctx, v.session, "snapshot", older)
	if err != nil || len(d.Going) == 0 {
		return false, err
	}
	search := fileSearch{session: v.session, least: max(worthFreeing, v.used/largeShare), trees: map[seal.ChunkID]bool{}, contents: map[[sha256.Size]byte]bool{}}
	file, err := search.largestOnlyIn(ctx, d.Going, newest, all)
	if err != nil || file.path == "" {
		return false, err
	}
	v.warnOfLosses(ctx)
	if lack := v.lackOfRoom(min(mostMoved, max(0, v.used-file.size))); lack != "" {
		v.say("taking a file out of backups may first need up to %s; deleting a whole backup needs none", lack)
	}
	v.say("only older backups still have %s, a file of %s; they may be its only copy", shell.Quote(file.path), prose.FormatSize(file.size))
	v.say("if you are sure that you will never need it, erase it for good: %v", v.rewriteCommand(file.path))
	return true, nil
}

// warnOfLosses precedes the name of a file that is gone from its source: an accident or a thief may have deleted it.
func (v *adviser) warnOfLosses(ctx context.Context) {
	losses, err := backuprun.Losses(ctx, v.session)
	if err != nil {
		v.Events(Unknown{"whether this concerns a sudden loss", err})
	} else if len(losses) > 0 {
		v.warn("an alarm about a sudden loss is open; restore what you did not mean to delete before you erase anything; see %v", remedy.Command{"loss", "list"})
	}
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

// largestOnlyIn returns an empty path if it finds none among the largest few.
func (f fileSearch) largestOnlyIn(ctx context.Context, older, newest, all []catalog.Snapshot) (largeFile, error) {
	if _, err := f.unmet(ctx, newest); err != nil {
		return largeFile{}, err
	}
	files, err := f.unmet(ctx, older)
	if err != nil {
		return largeFile{}, err
	}
	files = slices.DeleteFunc(files, func(file largeFile) bool { return !isPlainPattern(file.path) })
	slices.SortStableFunc(files, func(a, b largeFile) int { return cmp.Compare(b.size, a.size) })
	for _, file := range files[:min(len(files), MostListed)] {
		if isAlone, err := f.matchesAlone(ctx, file.path, older, all); isAlone || err != nil {
			return file, err
		}
	}
	return largeFile{}, nil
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
		if err := f.walk(ctx, snap, visit); err != nil {
			return nil, err
		}
	}
	return files, nil
}

// matchesAlone reports whether a path, as a pattern, takes nothing out of all snapshots but that file of the older ones.
// It could also match a folder, a name that looks the same, or the file of another machine.
func (f fileSearch) matchesAlone(ctx context.Context, path string, older, all []catalog.Snapshot) (bool, error) {
	pattern, err := snapshot.Excluding([]string{path}, nil)
	if err != nil {
		return false, err
	}
	isOlder := Deletion{Going: older}.entries()
	hasOthers := false
	for _, snap := range all {
		if !snap.Open {
			continue
		}
		err := f.walk(ctx, snap, func(at string, n *snapshot.Node) error {
			isMeant := at == path && n.Type == snapshot.File && isOlder[snap.Link.CID]
			if !isMeant && pattern.Excludes(at) {
				hasOthers = true
			}
			if n.Type == snapshot.Dir && !pattern.Below(at) {
				return snapshot.SkipDir
			}
			return nil
		})
		if err != nil || hasOthers {
			return false, err
		}
	}
	return pattern.Excludes(path), nil
}

func (f fileSearch) walk(ctx context.Context, snap catalog.Snapshot, visit func(string, *snapshot.Node) error) error {
	view, err := f.session.Catalog.Read(ctx, snap, nil)
	if err != nil {
		return err
	}
	defer view.Close()
	return snapshot.Walk(ctx, view, snap.Info.Root, "/", visit)
}

// isPlainPattern reports whether a path can be printed as the value of --exclude, and has no wildcard.
func isPlainPattern(path string) bool {
	isPlain := visible.Text(path) == path && strings.TrimSpace(path) == path
	return isPlain && !strings.ContainsAny(path, "*?[\\'\n\t")
}
