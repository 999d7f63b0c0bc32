package restic

import (
	"bytes"
	"context"
	"crypto/sha256"
	"io"

	"golang.org/x/sync/errgroup"

	"holdfast/seal"
	"holdfast/snapshot"
)

const readers = 4 // files that are read at once

// file is a converted list of data blobs.
type file struct {
	content snapshot.Content
	pass    int // the last one whose commit refers to it; 0 if it was never stored
}

func contentKey(blobs []ID) ID {
	h := sha256.New()
	for _, id := range blobs {
		h.Write(id[:])
	}
	return ID(h.Sum(nil))
}

func (c *converter) reuseFile(f *file) bool {
	if f.pass == 0 || f.pass == c.pass {
		return f.pass != 0
	}
	for i := range len(f.content.Rows) / snapshot.RowSize {
		if !c.to.Reuse(seal.KindData, snapshot.RowAt(f.content.Rows, i).ID) {
			return false
		}
	}
	f.pass = c.pass
	return true
}

// storeFiles returns the content of each entry that is a file, in order. Files are cut anew, so
// later backups of the same files share their chunks.
func (c *converter) storeFiles(ctx context.Context, entries []node, path string) (files []*file, err error) {
	g, reading := errgroup.WithContext(ctx)
	g.SetLimit(readers)
	begun := map[*file]bool{}
	for _, e := range entries {
		if snapshot.Type(e.Type) != snapshot.File {
			continue
		}
		key := contentKey(e.Content)
		f := c.files[key]
		if f == nil || !begun[f] && !c.reuseFile(f) {
			f = new(file) // remembered folders keep the content that their listings name
			c.files[key], begun[f] = f, true
			g.Go(func() error {
				if reading.Err() != nil {
					return context.Cause(reading)
				}
				return c.storeFile(ctx, f, e.Content, path+"/"+e.Name)
			})
		}
		files = append(files, f)
	}
	return files, g.Wait()
}

func (c *converter) storeFile(ctx context.Context, f *file, blobs []ID, path string) error {
	in := &blobReader{converter: c, blobs: blobs}
	content, err := c.to.File(ctx, in)
	if in.err != nil {
		return unreadable{path, in.err}
	}
	if err == nil {
		content.Rows = bytes.Clone(content.Rows)
		f.content, f.pass = content, c.pass
	}
	return err
}

// blobReader gives the plaintext of one blob after another.
type blobReader struct {
	converter *converter
	blobs     []ID
	rest      []byte
	err       error
}

func (b *blobReader) Read(p []byte) (int, error) {
	for len(b.rest) == 0 && b.err == nil {
		if len(b.blobs) == 0 {
			return 0, io.EOF
		}
		b.rest, b.err = b.converter.repo.readBlob(b.blobs[0], maxDataBlob)
		b.blobs = b.blobs[1:]
		b.converter.read.Add(int64(len(b.rest)))
	}
	n := copy(p, b.rest)
	b.rest = b.rest[n:]
	return n, b.err
}
