package holdfast

import (
	"errors"
	"io"
	"io/fs"
	"path"
	"time"

	"holdfast/snapshot"
	"holdfast/vault/view/tree"
)

// opened is what an open file and an open folder have in common. It holds nothing that needs closing.
type opened struct {
	fsys *FS
	name string
	node *snapshot.Node
}

func (o opened) Stat() (fs.FileInfo, error) { return fileInfo{path.Base(o.name), o.node}, nil }
func (opened) Close() error                 { return nil }

func (f *FS) open(name string, e tree.Entry) fs.File {
	o := opened{f, name, e.Node}
	if e.IsDir() {
		return &folder{o, f.tree.Cursor(e)}
	}
	return &file{o, io.NewSectionReader(fileContent{o, f.tree.Open(e)}, 0, e.Node.Size)}
}

type file struct {
	opened
	*io.SectionReader
}

type fileContent struct {
	opened
	file *tree.File
}

func (c fileContent) ReadAt(p []byte, off int64) (n int, err error) {
	if err = c.fsys.ctx.Err(); err == nil {
		n, err = c.file.ReadAt(c.fsys.ctx, p, off)
	}
	if err != nil && err != io.EOF {
		err = c.fsys.failed("read", c.name, err)
	}
	return n, err
}

type folder struct {
	opened
	cursor *tree.Cursor
}

var errFolder = errors.New("is a folder")

func (d *folder) Read([]byte) (int, error) { return 0, d.fsys.failed("read", d.name, errFolder) }

func (d *folder) ReadDir(n int) (entries []fs.DirEntry, err error) {
	for n <= 0 || len(entries) < n {
		e, ok, err := d.cursor.Next(d.fsys.ctx)
		if err != nil {
			return entries, d.fsys.failed("readdir", d.name, err)
		}
		if !ok {
			break
		}
		entries = append(entries, fs.FileInfoToDirEntry(fileInfo{e.Name, e.Node}))
	}
	if n > 0 && len(entries) == 0 {
		return nil, io.EOF
	}
	return entries, nil
}

type fileInfo struct {
	name string
	node *snapshot.Node
}

func (i fileInfo) Name() string       { return i.name }
func (i fileInfo) Size() int64        { return i.node.Size }
func (i fileInfo) Mode() fs.FileMode  { return i.node.FileMode() }
func (i fileInfo) ModTime() time.Time { return i.node.MTime.Time() }
func (i fileInfo) IsDir() bool        { return i.node.Type == snapshot.Dir }
func (fileInfo) Sys() any             { return nil }
