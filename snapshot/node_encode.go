package snapshot

import (
	"encoding/binary"
	"math"
	"slices"

	"holdfast/seal"
)

// This file writes nodes without reflection: an unchanged backup does little else. The bytes are those
// of wire.Encode, which a test compares field by field.

// The major types of CBOR that nodes use, in their place in an item's first byte.
const (
	cborUint     = 0 << 5
	cborNegative = 1 << 5
	cborBytes    = 2 << 5
	cborText     = 3 << 5
	cborArray    = 4 << 5
	cborMap      = 5 << 5
	cborTrue     = 0xf5

	cborSmall = 24 // a smaller number is a part of its item's first byte
)

// nodesStart is how a tree object with nodes begins. Their number follows, as the head of an array.
const nodesStart = "\xa2\x61v\x01\x65nodes"

// appendNode appends a node, whose texts must be UTF-8. The keys are in DAG-CBOR's order.
func appendNode(p []byte, n *Node) []byte {
	w := fieldWriter{p: append(p, cborMap), head: len(p)}
	w.number("dev", n.Dev)
	w.number("gid", n.GID)
	w.number("uid", n.UID)
	w.pair("link", n.Link)
	w.bytes("list", n.List)
	w.p = appendInt(w.key("mode"), n.Mode)
	w.p = appendString(w.key("name"), cborBytes, n.Name)
	w.number("size", n.Size)
	if n.Tree != (seal.ChunkID{}) {
		w.bytes("tree", n.Tree[:])
	}
	w.p = appendString(w.key("type"), cborText, n.Type)
	w.text("user", n.User)
	w.pair("ctime", n.CTime)
	w.text("group", n.Group)
	w.number("inode", n.Inode)
	w.flag("mixed", n.Mixed)
	w.p = appendInts(w.key("mtime"), n.MTime[:])
	w.flag("mapped", n.Mapped)
	w.bytes("target", n.Target)
	w.xattrs("xattrs", n.Xattrs)
	w.flag("changed", n.Changed)
	w.bytes("content", n.Content)
	if len(n.Extents) > 0 {
		w.p = appendInts(w.key("extents"), n.Extents)
	}
	w.flag("database", n.Database)
	w.flag("verbatim", n.Verbatim)
	return w.close()
}

// fieldWriter appends the fields of a map that has at most 31, and leaves out the empty ones.
type fieldWriter struct {
	p    []byte
	head int // where in p the map begins
}

// key counts one more field, and returns the bytes up to its value.
func (w *fieldWriter) key(name string) []byte {
	w.p[w.head]++
	return appendString(w.p, cborText, name)
}

// close returns the bytes. A count from cborSmall on needs a byte of its own.
func (w *fieldWriter) close() []byte {
	if count := w.p[w.head] - cborMap; count >= cborSmall {
		return slices.Replace(w.p, w.head, w.head+1, cborMap|cborSmall, count)
	}
	return w.p
}

func (w *fieldWriter) number(name string, v int64) {
	if v != 0 {
		w.p = appendInt(w.key(name), v)
	}
}

func (w *fieldWriter) pair(name string, v [2]int64) {
	if v != [2]int64{} {
		w.p = appendInts(w.key(name), v[:])
	}
}

func (w *fieldWriter) bytes(name string, v []byte) {
	if len(v) > 0 {
		w.p = appendString(w.key(name), cborBytes, v)
	}
}

func (w *fieldWriter) text(name, v string) {
	if v != "" {
		w.p = appendString(w.key(name), cborText, v)
	}
}

func (w *fieldWriter) flag(name string, v bool) {
	if v {
		w.p = append(w.key(name), cborTrue)
	}
}

func (w *fieldWriter) xattrs(name string, all []Xattr) {
	if len(all) == 0 {
		return
	}
	w.p = appendHead(w.key(name), cborArray, uint64(len(all)))
	for _, x := range all {
		w.p = appendString(append(w.p, xattrStart...), cborBytes, x.Name)
		w.p = appendString(append(w.p, xattrValue...), cborBytes, x.Value)
	}
}

// What stands before the name of an extended attribute, and before its value.
const xattrStart, xattrValue = "\xa2\x64name", "\x65value"

func appendString[S ~string | ~[]byte](p []byte, major byte, s S) []byte {
	return append(appendHead(p, major, uint64(len(s))), s...)
}

func appendInts(p []byte, all []int64) []byte {
	p = appendHead(p, cborArray, uint64(len(all)))
	for _, v := range all {
		p = appendInt(p, v)
	}
	return p
}

func appendInt(p []byte, v int64) []byte {
	if v < 0 {
		return appendHead(p, cborNegative, uint64(^v))
	}
	return appendHead(p, cborUint, uint64(v))
}

// appendHead appends the start of an item in its shortest form.
func appendHead(p []byte, major byte, n uint64) []byte {
	switch {
	case n < cborSmall:
		return append(p, major|byte(n))
	case n <= math.MaxUint8:
		return append(p, major|cborSmall, byte(n))
	case n <= math.MaxUint16:
		return binary.BigEndian.AppendUint16(append(p, major|(cborSmall+1)), uint16(n))
	case n <= math.MaxUint32:
		return binary.BigEndian.AppendUint32(append(p, major|(cborSmall+2)), uint32(n))
	}
	return binary.BigEndian.AppendUint64(append(p, major|(cborSmall+3)), n)
}
