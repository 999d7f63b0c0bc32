package browse

import (
	"archive/zip"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"strings"

	"holdfast/vault/snapshot"
	"holdfast/vault/tree"
)

// A zip's table of contents stays in memory until its end.
const (
	zipRoom  = 256 << 20
	zipEntry = 250 // what an entry takes besides its name
)

var errLargeZip = errors.New("this folder has too many files for a zip; use holdfast restore or holdfast dump")

// zip sends a folder, uncompressed. It walks the folder first, while a refusal can still be explained.
func (h *handler) zip(w http.ResponseWriter, r *http.Request, dir tree.Entry) {
	if dir.Snapshot == nil {
		http.Error(w, "choose a snapshot first", http.StatusBadRequest)
		return
	}
	ctx, top, room := r.Context(), zipName(strings.ReplaceAll(dir.Name, ":", "%3A")), zipRoom
	err := h.walk(ctx, dir, top, func(name string, _ tree.Entry) error {
		if room -= zipEntry + len(name); room < 0 {
			return errLargeZip
		}
		return nil
	})
	if errors.Is(err, errLargeZip) {
		http.Error(w, err.Error(), http.StatusUnprocessableEntity)
		return
	}
	if err != nil {
		refuse(w, err)
		return
	}
	attach(w, dir.Name+".zip", "application/zip")
	if r.Method != http.MethodHead && h.writeZip(ctx, zip.NewWriter(w), dir, top) != nil {
		abort()
	}
}

// zipName keeps a name one path element on Windows, too, which drops dots and spaces at its end.
// No two names that it changes get the same result.
func zipName(name string) string {
	if strings.Trim(name, ". ") == "" {
		return strings.NewReplacer(".", "%2E", " ", "%20").Replace(name)
	}
	if strings.Contains(name, `\`) {
		return strings.NewReplacer(`\`, "%5C", "%", "%25").Replace(name)
	}
	return name
}

// uniqueZipName returns a zipName that no other entry of the folder has. A changed name gives way to a
// stored one, by a prefix that no changed name has: escaping every % would rename many ordinary files.
func (h *handler) uniqueZipName(ctx context.Context, dir tree.Entry, stored string) (string, error) {
	name := zipName(stored)
	if name == stored {
		return name, nil
	}
	for ; ; name = "%-" + name {
		switch _, err := h.t.Lookup(ctx, dir, name); {
		case errors.Is(err, tree.ErrNotFound):
			return name, nil
		case err != nil:
			return "", err
		}
	}
}

func (h *handler) walk(ctx context.Context, e tree.Entry, name string, visit func(string, tree.Entry) error) error {
	if err := visit(name, e); err != nil || !e.IsDir() {
		return err
	}
	for child, err := range h.t.List(ctx, e) {
		if err != nil {
			return err
		}
		base, err := h.uniqueZipName(ctx, e, child.Name)
		if err == nil {
			err = h.walk(ctx, child, name+"/"+base, visit)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (h *handler) writeZip(ctx context.Context, z *zip.Writer, dir tree.Entry, top string) error {
	special, buffer := 0, make([]byte, sendSize)
	err := h.walk(ctx, dir, top, func(name string, e tree.Entry) error {
		mode, body := fs.FileMode(e.Node.Mode).Perm(), io.Reader(strings.NewReader(string(e.Node.Target)))
		switch e.Node.Type {
		case snapshot.File:
			body = h.content(ctx, e)
		case snapshot.Dir:
			mode, name = mode|fs.ModeDir, name+"/"
		case snapshot.Symlink:
			mode |= fs.ModeSymlink
		default:
			special++
			return nil
		}
		head := &zip.FileHeader{Name: name, Modified: e.Node.MTime.Time()}
		head.SetMode(mode)
		w, err := z.CreateHeader(head)
		if err == nil {
			_, err = io.CopyBuffer(w, body, buffer)
		}
		return err
	})
	if err == nil && special > 0 {
		err = z.SetComment(fmt.Sprintf("Devices, pipes and sockets left out: %d. holdfast restore restores them.", special))
	}
	if err != nil {
		return err
	}
	return z.Close()
}
