package browse

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"mime"
	"net/http"
	"strings"
	"time"

	"holdfast/internal/visible"
	"holdfast/vault/view/tree"
)

const (
	opaque   = "application/octet-stream"
	sendSize = 256 << 10
)

// attach makes a browser save an answer. Stored HTML or SVG that ran here could read the secret, and with
// it every file.
func attach(w http.ResponseWriter, name, kind string) {
	w.Header().Set("Content-Type", kind)
	w.Header().Set("Content-Security-Policy", "sandbox; default-src 'none'; frame-ancestors 'none'")
	w.Header().Set("Content-Disposition", mime.FormatMediaType("attachment", map[string]string{"filename": visible.Text(name)}))
}

func etag(e tree.Entry) string { return fmt.Sprintf(`"%.16x"`, e.Node.ContentKey()) }

type readerAt func(p []byte, off int64) (int, error)

// ReadAt implements io.ReaderAt.
func (f readerAt) ReadAt(p []byte, off int64) (int, error) { return f(p, off) }

// content returns a file's bytes for the handler's own goroutine. A failed read aborts the answer.
func (h *handler) content(ctx context.Context, e tree.Entry) *io.SectionReader {
	f := h.t.Open(e)
	return io.NewSectionReader(readerAt(func(p []byte, off int64) (int, error) {
		if _, err := f.ReadAt(ctx, p, off); err != nil || ctx.Err() != nil {
			abort()
		}
		return len(p), nil
	}), 0, e.Node.Size)
}

func (h *handler) download(w http.ResponseWriter, r *http.Request, e tree.Entry) error {
	if strings.Contains(r.Header.Get("Range"), ",") { // net/http would read in another goroutine
		r.Header.Del("Range")
	}
	if r.Method == http.MethodGet && r.Header.Get("Range") == "" && e.Node.Size > 0 {
		if _, err := h.t.Open(e).ReadAt(r.Context(), make([]byte, 1), 0); err != nil {
			return err // the reason can still be told
		}
	}
	attach(w, e.Name, opaque)
	w.Header().Set("ETag", etag(e))
	// Only the ETag decides conditions: under latest, a file can change and keep its time.
	w.Header().Set("Last-Modified", e.Node.MTime.Time().Format(http.TimeFormat))
	body := bufio.NewWriterSize(struct{ io.Writer }{w}, int(min(e.Node.Size, sendSize)))
	http.ServeContent(buffered{w, body}, r, "", time.Time{}, h.content(r.Context(), e))
	if body.Flush() != nil {
		abort()
	}
	return nil
}

// buffered sends a body in larger writes than net/http makes.
type buffered struct {
	http.ResponseWriter
	body *bufio.Writer
}

// ReadFrom implements io.ReaderFrom.
func (b buffered) ReadFrom(r io.Reader) (int64, error) { return b.body.ReadFrom(r) }
