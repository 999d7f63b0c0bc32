package restorer

import (
	"cmp"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"holdfast/snapshot"
	"holdfast/snapshot/filesys"
	"holdfast/store/backupdir"
)

// This file holds the rule of how Delete gets into folders whose mode keeps their own owner out.

const (
	ownerRights fs.FileMode = 0o700 // what it takes to empty a folder
	listRights  fs.FileMode = 0o500 // what it takes to see what is in it
)

// ownsWithout reports whether this user owns a folder, and lacks some of these rights on it. Root lacks none.
func (r *restoring) ownsWithout(info fs.FileInfo, rights fs.FileMode) bool {
	var n snapshot.Node
	filesys.FillSystem(&n, info)
	isOwner := os.Geteuid() < 0 || n.UID == int64(os.Geteuid()) // Windows has no such numbers
	return !r.asRoot && isOwner && info.Mode()&rights != rights
}

// mayWiden reports whether Delete opens a folder. Shards without a marker are known only by
// their names, so a folder that may hide some stays closed.
func (r *restoring) mayWiden(in *filesys.Folder, name string, info fs.FileInfo) bool {
	if r.ownsWithout(info, listRights) {
		return !backupdir.MayHideShards(filepath.Join(in.Path(), name))
	}
	return r.ownsWithout(info, ownerRights)
}

// widen gives the owner all rights on the folder that info describes, until narrow is called. It follows no link. If
// it fails, so does the removal that needs it, and that is listed.
func (r *restoring) widen(in *filesys.Folder, name string, info fs.FileInfo) (narrow func() error) {
	unchanged := func() error { return nil }
	if r.options.DryRun || !r.mayWiden(in, name, info) {
		return unchanged
	}
	h, err := openFolderHandle(in, name, info)
	if err != nil {
		return unchanged
	}
	if h.chmod(uint32(snapshot.ModeBits(info.Mode()|ownerRights))) != nil {
		h.close()
		return unchanged
	}
	for _, own := range existing(r.options.Own) { // the folder may have hidden one
		if !r.isOwn(own) {
			r.own = append(r.own, own)
		}
	}
	return func() error {
		defer h.close()
		return h.chmod(uint32(snapshot.ModeBits(info.Mode())))
	}
}

// openFolderHandle refers to the folder that info described a moment ago, whatever its mode.
func openFolderHandle(in *filesys.Folder, name string, info fs.FileInfo) (handle, error) {
	h, err := openHandle(in, name, snapshot.Dir)
	if err != nil {
		return h, err
	}
	now, err := in.Lstat(name)
	if h.file != nil {
		now, err = h.file.Stat()
	}
	if err == nil && !os.SameFile(info, now) {
		err = filesys.ErrReplaced
	}
	if err != nil {
		h.close()
	}
	return h, err
}

// within calls do with the folder at a path below another one. Do may write there, and all folders on the way have
// their modes again afterwards.
func (r *restoring) within(in *filesys.Folder, at string, do func(*filesys.Folder) error) (err error) {
	name, below, _ := strings.Cut(strings.TrimPrefix(at, "/"), "/")
	if name == "" {
		return r.withinTarget(in, do)
	}
	info, err := in.Lstat(name)
	if err != nil {
		return err
	}
	if below == "" || r.ownsWithout(info, listRights) {
		defer narrowAfter(r.widen(in, name, info), &err)
	}
	f, err := in.Sub(name, info)
	if err != nil {
		return err
	}
	defer f.Release()
	if below == "" {
		return do(f)
	}
	return r.within(f, below, do)
}

func (r *restoring) withinTarget(target *filesys.Folder, do func(*filesys.Folder) error) (err error) {
	info, err := target.Self().Stat()
	if err != nil {
		return err
	}
	defer narrowAfter(r.widen(target, ".", info), &err)
	return do(target)
}

// narrowAfter calls narrow, and keeps the first error.
func narrowAfter(narrow func() error, err *error) {
	*err = cmp.Or(*err, narrow())
}
