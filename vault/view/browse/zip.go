package browse

import (
	"archive/zip"
	"context"
	"errors"
	"io"
	"net/http"
	"strings"

	"holdfast/snapshot"
	"holdfast/vault/view/tree"
)

// A zip's table of contents stays in memory until its end.
const (
	zipRoom  = 256 << 20
	zipEntry = 300 // what an entry takes besides its name
)

var errLargeZip = errors.New("this folder has too many files for a zip; use holdfast restore or holdfast dump")

// zip sends a folder, uncompressed. It walks the folder first, while a refusal can still be explained.
func (h *handler) zip(w http.ResponseWriter, r *http.Request, dir tree.Entry) error {
	if dir.Snapshot == nil {
		http.Error(w, "choose a snapshot first", http.StatusBadRequest)
		return nil
	}
	ctx, room := r.Context(), zipRoom
	top, _ := snapshot.ZipName(strings.ReplaceAll(dir.Name, ":", "%3A"), func(string) (bool, error) { return false, nil })
	err := h.walk(ctx, dir, top, func(name string, _ tree.Entry) error {
		if room -= zipEntry + len(name); room < 0 {
			return errLargeZip
		}
		return nil
	})
	if errors.Is(err, errLargeZip) {
		http.Error(w, err.Error(), http.StatusUnprocessableEntity)
		return nil
	}
	if err != nil {
		return err
	}
	attach(w, dir.Name+".zip", "application/zip")
	if r.Method != http.MethodHead && h.writeZip(ctx, zip.NewWriter(w), dir, top) != nil {
		abort()
	}
	return nil
}

func (h *handler) walk(ctx context.Context, e tree.Entry, name string, visit func(string, tree.Entry) error) error {
	if err := visit(name, e); err != nil || !e.IsDir() {
		return err
	}
	for child, err := range h.t.List(ctx, e) {
		if err != nil {
			return err
		}
		base, err := snapshot.ZipName(child.Name, func(name string) (bool, error) {
			_, err := h.t.Lookup(ctx, e, name)
			if errors.Is(err, tree.ErrNotFound) {
				return false, nil
			}
			return true, err
		})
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
		head, body := snapshot.ZipHeader(name, e.Node), io.Reader(strings.NewReader(string(e.Node.Target)))
		if head == nil {
			special++
			return nil
		}
		if e.Node.Type == snapshot.File {
			body = h.content(ctx, e)
		}
		w, err := z.CreateHeader(head)
		if err == nil {
			_, err = io.CopyBuffer(w, body, buffer)
		}
		return err
	})
	if err != nil {
		return err
	}
	return snapshot.CloseZip(z, special, "")
}
