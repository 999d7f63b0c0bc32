package restorer

import (
	"context"
	"os"
	"path/filepath"
	"strings"

	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/snapshot/filesys"
	"holdfast/snapshot/treepath"
)

// This file holds the rule for the folders that are made on the way to the target. After /srv/site was deleted, a
// restore of /srv/site/images/logo.png to that path makes site and images as the snapshot has them. A restore to
// /tmp/images/logo.png makes a private folder, because that one only shares a name with the file's own.
//
// SPEC: Missing folders get the snapshot's owner and mode, if they are the restored path's own folders.

// ownFolder is a folder that is missing on the disk, and lies above the restored path in the snapshot.
type ownFolder struct {
	path string // on the disk
	at   string // in the snapshot
	node snapshot.Node
}

// missingFolders returns those of a restore, each before the one that it lies in. A restored folder's target is not
// among them, because it stands for that folder.
func (r *Restorer) missingFolders(ctx context.Context, root seal.ChunkID, subpath string, restored *snapshot.Node) (missing []ownFolder) {
	path, err := snapshot.Absolute(r.Options.Target)
	if err != nil || r.Options.DryRun {
		return nil
	}
	if restored.Type == snapshot.Dir {
		path = filepath.Dir(path)
	}
	for ; path != filepath.Dir(path); path = filepath.Dir(path) {
		if _, err := os.Lstat(path); !os.IsNotExist(err) {
			break
		}
		for _, at := range pathsInSnapshot(path) {
			if !strings.HasPrefix(treepath.Join(subpath), at+"/") {
				continue
			}
			if n, err := snapshot.Find(ctx, r.Source, root, at); err == nil {
				missing = append(missing, ownFolder{path, at, *n})
				break
			}
		}
	}
	return missing
}

// beginFolders gives the folders their metadata before anything is written, because the next run finds them if this
// one is killed. They stay open to their owner. finishFolders lists the failures.
func (r *restoring) beginFolders(made []ownFolder) {
	for _, f := range made {
		f.node.Mode |= int64(ownerRights)
		_ = f.use(func(h handle) { r.applyMeta(h, &f.node, func(string, error) {}) })
	}
}

// finishFolders gives the folders their final modes and times.
func (r *restoring) finishFolders(made []ownFolder) {
	for _, f := range made {
		r.miss(f.at, "mode", f.use(func(h handle) { r.setMeta(h, &f.node, f.at) }))
	}
}

// use calls do with the opened folder, unless a link has taken its place.
func (f ownFolder) use(do func(handle)) error {
	opened, err := openToWrite(f.path)
	if err != nil {
		return err
	}
	defer opened.Release()
	if !isAtPath(opened) {
		return filesys.ErrReplaced
	}
	do(handle{in: opened, name: ".", file: opened.Self()})
	return nil
}
