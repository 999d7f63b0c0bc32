package restic

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"io"

	"golang.org/x/sync/errgroup"

	"holdfast/snapshot"
)

const readers = 4 // files that are read at once

// file is a converted list of data blobs.
type file struct {
	content  snapshot.Content
	needs    snapshot.Needs
	isStored bool
}

func contentKey(blobs []ID) ID {
	h := sha256.New()
	for _, id := range blobs {
		h.Write(id[:])
	}
	return ID(h.Sum(nil))
}

// storeFiles returns the content of each entry that is a file, in order. Files are cut anew, so
// later backups of the same files share their chunks.
func (c *converter) storeFiles(ctx context.Context, entries []node, path string) (files []*file, err error) {
	g, reading := errgroup.WithContext(ctx)
	g.SetLimit(readers)
	begun := map[ID]*file{}
	for _, e := range entries {
		if snapshot.Type(e.Type) != snapshot.File {
			continue
		}
		key := contentKey(e.Content)
		f := cmp.Or(begun[key], c.reusableFile(key))
		if f == nil {
			f = new(file)
			begun[key] = f
			g.Go(func() error {
				if reading.Err() != nil {
					return context.Cause(reading)
				}
				return c.storeFile(ctx, f, e.Content, path+"/"+e.Name)
			})
		}
		files = append(files, f)
	}
	err = g.Wait()
	for key, f := range begun {
		if f.isStored {
			c.reuser.Finish(&f.needs)
			c.files.Put(key, f, 64+len(f.content.Rows)+f.needs.Bulk(), f.content.Size>>10)
		}
	}
	return files, err
}

// reusableFile returns a file that the commit now refers to, or nil.
func (c *converter) reusableFile(key ID) *file {
	f, ok := c.files.Get(key)
	if !ok || !c.reuser.RenewRows(&f.needs, f.content.Rows) {
		return nil
	}
	return f
}

func (c *converter) storeFile(ctx context.Context, f *file, blobs []ID, path string) error {
	in := &blobReader{converter: c, blobs: blobs}
	content, err := f.needs.Into(c.to).File(ctx, in)
	if in.err != nil {
		return unreadable{path, in.err}
	}
	if err == nil {
		content.Rows = bytes.Clone(content.Rows)
		f.content, f.isStored = content, true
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
