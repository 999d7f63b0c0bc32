package snapshot

import (
	"archive/tar"
	"context"
	"fmt"
	"io"
	"path"
	"strings"
	"unicode/utf8"

	"holdfast/seal"
	"holdfast/snapshot/treepath"
)

// Tar writes what is at a path as a tar archive (PAX): a directory's content with
// names relative to it, or one file under its own name. Owners, times to the
// nanosecond, ACLs, extended attributes, links and devices are kept; sockets are left
// out, and holes are written as zeros, because tar cannot do better.
func Tar(ctx context.Context, src Source, root seal.ChunkID, from string, w io.Writer) error {
	n, err := Find(ctx, src, root, from)
	if err != nil {
		return err
	}
	if n.Type == Dir {
		return TarAs(ctx, src, n, "", w)
	}
	return TarAs(ctx, src, n, path.Base(from), w)
}

// TarAs is Tar for a node, which gets a path in the archive. A directory without one is written as its content.
func TarAs(ctx context.Context, src Source, n *Node, name string, w io.Writer) (err error) {
	t := &tarWriter{ctx: ctx, src: src, w: tar.NewWriter(w), links: map[[32]byte]string{}}
	add := func(at string, n *Node) error { return t.add(at[1:], n) }
	if name = treepath.Join(name); name != "" {
		err = add(name, n)
	}
	if err == nil && n.Type == Dir {
		err = walkTree(ctx, src, n.Tree, name, add)
	}
	if err == nil {
		err = t.w.Close()
	}
	if err != nil {
		return fmt.Errorf("write tar: %w", err)
	}
	return nil
}

type tarWriter struct {
	ctx   context.Context
	src   Source
	w     *tar.Writer
	links map[[32]byte]string // by linkKey: the first name of a file with several
}

func (t *tarWriter) add(name string, n *Node) error {
	h := tarHeader(name, n)
	if h == nil {
		return nil
	}
	if first, ok := t.linked(name, n); ok {
		h.Typeflag, h.Linkname, h.Size = tar.TypeLink, first, 0
	}
	if !utf8.ValidString(h.Name) || !utf8.ValidString(h.Linkname) {
		h.PAXRecords["hdrcharset"] = "BINARY" // or bsdtar fails to convert the name
	}
	if err := t.w.WriteHeader(h); err != nil {
		return fmt.Errorf("%q: %w", name, err)
	}
	if h.Typeflag != tar.TypeReg {
		return nil
	}
	if err := copyContent(t.ctx, t.src, n, t.w); err != nil {
		return fmt.Errorf("%q: %w", name, err)
	}
	return nil
}

// linked returns the first name of a file, if that was written already.
func (t *tarWriter) linked(name string, n *Node) (string, bool) {
	if !n.Linked() {
		return "", false
	}
	key := n.LinkKey()
	if first, ok := t.links[key]; ok {
		return first, true
	}
	t.links[key] = name
	return "", false
}

// paxName escapes an attribute's name so that GNU tar decodes it: a PAX key cannot hold "=".
var paxName = strings.NewReplacer("=", "%3D", "%3D", "%253D", "%25", "%2525")

// tarHeader describes a node; nil for what tar has no word for.
func tarHeader(name string, n *Node) *tar.Header {
	h := &tar.Header{
		Name: name, Mode: n.ModeWithoutACL(), ModTime: n.MTime.Time(), Format: tar.FormatPAX,
		Uid: int(n.UID), Gid: int(n.GID), Uname: n.User, Gname: n.Group, PAXRecords: map[string]string{},
	}
	switch n.Type {
	case File:
		h.Typeflag, h.Size = tar.TypeReg, n.Size
	case Dir:
		h.Typeflag, h.Name = tar.TypeDir, name+"/"
	case Symlink:
		h.Typeflag, h.Linkname = tar.TypeSymlink, string(n.Target)
	case Fifo:
		h.Typeflag = tar.TypeFifo
	case Char, Block:
		h.Typeflag = tar.TypeChar
		if n.Type == Block {
			h.Typeflag = tar.TypeBlock
		}
		h.Devmajor, h.Devminor = n.Dev>>32, n.Dev&MaxID
	default:
		return nil
	}
	for _, x := range n.Xattrs {
		h.PAXRecords["SCHILY.xattr."+paxName.Replace(string(x.Name))] = string(x.Value)
	}
	for _, kind := range []string{"access", "default"} {
		if text := n.aclText(kind); text != "" {
			h.PAXRecords["SCHILY.acl."+kind] = text
		}
	}
	return h
}
