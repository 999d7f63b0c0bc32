package offline

import (
	"cmp"
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"syscall"

	"holdfast/internal/ident"
	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/linkguard"
	"holdfast/snapshot"
	"holdfast/vault/content"
)

// ErrFalseObject says that a snapshot names an object by a CID that its content does not have.
var ErrFalseObject = errors.New("its content does not have that CID")

// Written counts the objects from put that are in a folder after WriteObjects.
type Written struct {
	Objects, Bytes int64
	Failed         map[ident.CID]error // why each of the others cannot be read from these disks
}

// WriteObjects writes each of Objects into a folder, as a file that is named by its CID. Only a whole file with
// that CID gets its name, so a repeated call passes over those that are there. The error is one of this machine.
func (v *Vault) WriteObjects(ctx context.Context, dir string) (w Written, err error) {
	if err := linkguard.MkdirAll(dir, 0o700); err != nil {
		return w, err
	}
	src, done := v.Read(nil), map[ident.CID]bool{}
	defer src.Close()
	w.Failed = map[ident.CID]error{}
	for _, snap := range slices.Backward(v.Objects()) { // the index is read from the newest commit on
		for path, id := range snap.ObjectsByPath() {
			if done[id] {
				continue
			}
			size, err := writeObject(filepath.Join(dir, id.String()), id, func(to io.Writer) error {
				return snapshot.Dump(ctx, src, snap.Info.Root, path, to)
			})
			switch {
			case err == nil:
				done[id], w.Objects, w.Bytes = true, w.Objects+1, w.Bytes+size
				delete(w.Failed, id)
			case ctx.Err() != nil, errors.As(err, new(syscall.Errno)):
				return w, cmp.Or(context.Cause(ctx), err)
			default: // another snapshot may have it too
				w.Failed[id] = err
			}
		}
	}
	return w, nil
}

func writeObject(path string, id ident.CID, dump func(io.Writer) error) (size int64, err error) {
	if info, err := os.Lstat(path); err == nil && info.Mode().IsRegular() {
		return info.Size(), nil
	}
	f, err := atomicfile.Create(path)
	if err != nil {
		return 0, err
	}
	sum := content.NewPlainSum(true)
	if err = dump(io.MultiWriter(f, sum)); err == nil && sum.CID() != id {
		err = ErrFalseObject
	}
	if err != nil {
		_ = f.Abort() // it only removes the temporary file
		return 0, err
	}
	if err := f.Commit(); err != nil {
		return 0, err
	}
	info, err := os.Lstat(path)
	if err != nil {
		return 0, err
	}
	return info.Size(), nil
}
