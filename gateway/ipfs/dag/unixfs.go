package dag

import (
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"math"
	"math/bits"

	"github.com/ipfs/go-cid"
	"github.com/ipfs/go-unixfsnode/data"
	dagpb "github.com/ipld/go-codec-dagpb"
	"github.com/multiformats/go-multihash"
)

// Range is the bytes of a file from From to To, both included. Negative values count from its end.
type Range struct{ From, To int64 }

// Whole returns the range of all bytes.
func Whole() Range { return Range{0, math.MaxInt64} }

func (r Range) within(size int64) Range {
	if r.From < 0 {
		r.From = max(0, size+r.From)
	}
	if r.To < 0 {
		r.To += size
	}
	return r
}

// part is what is wanted of a file's node, and the size that its parent states.
type part struct {
	Range
	size int64
}

// unixNode is a block as UnixFS reads it.
type unixNode struct {
	kind    int64 // one of data.Data_*, or notUnixFS
	content []byte
	links   []cid.Cid
	names   []string
	sizes   []int64 // of a file's links
	size    int64   // of a file
	fanout  int64   // of a shard
}

const (
	notUnixFS = -1
	maxFanout = 1024
)

func (n unixNode) isFile() bool { return n.kind == data.Data_File || n.kind == data.Data_Raw }

func (b Block) unixFS() (unixNode, error) {
	n := unixNode{kind: notUnixFS}
	if b.CID.Type() == cid.Raw {
		return unixNode{kind: data.Data_Raw, content: b.Data, size: b.Size}, nil
	} else if b.CID.Type() != cid.DagProtobuf {
		return n, nil
	}
	decoded, err := b.decode()
	if err != nil {
		return n, err
	}
	if n.links, err = linksOf(decoded); err != nil {
		return n, err
	}
	pb := decoded.(dagpb.PBNode)
	n.names = make([]string, len(n.links))
	for i := range n.names {
		if name := pb.Links.Lookup(int64(i)).Name; name.Exists() {
			n.names[i] = name.Must().String()
		}
	}
	if pb.Data.Exists() {
		if d, err := data.DecodeUnixFSData(pb.Data.Must().Bytes()); err == nil && !n.fill(d) {
			return n, fmt.Errorf("%w: the UnixFS fields of block %s contradict each other", ErrInvalid, b.CID)
		}
	}
	return n, nil
}

// fill reports whether the fields are consistent.
func (n *unixNode) fill(d data.UnixFSData) bool {
	n.kind = d.DataType.Int()
	if n.kind == data.Data_HAMTShard {
		if !d.Fanout.Exists() || !d.HashType.Exists() || d.HashType.Must().Int() != multihash.MURMUR3X64_64 {
			return false
		}
		n.fanout = d.Fanout.Must().Int()
		return n.fanout > 1 && n.fanout <= maxFanout && n.fanout&(n.fanout-1) == 0
	}
	if !n.isFile() {
		return true
	}
	if d.Data.Exists() {
		n.content = d.Data.Must().Bytes()
	}
	n.size = int64(len(n.content))
	for i := range d.BlockSizes.Length() {
		size := d.BlockSizes.Lookup(i).Int()
		if size < 0 || size > math.MaxInt64-n.size {
			return false
		}
		n.sizes, n.size = append(n.sizes, size), n.size+size
	}
	return len(n.sizes) == len(n.links)
}

// parts returns the links of a file's node that hold bytes of a range.
func (n unixNode) parts(r Range) (steps []step) {
	at := int64(len(n.content))
	for i, size := range n.sizes {
		if r == Whole() || r.From <= r.To && at <= r.To && at+size > r.From {
			p := part{Range{max(0, r.From-at), r.To - at}, size}
			if p.To >= size-1 {
				p.To = math.MaxInt64
			}
			steps = append(steps, step{cid: n.links[i], part: &p})
		}
		at += size
	}
	return steps
}

// slot returns what the name of a shard's link at an index begins with.
func (n unixNode) slot(index uint64) string {
	return fmt.Sprintf("%0*X", len(fmt.Sprintf("%X", n.fanout-1)), index)
}

// shards returns the links of a shard that lead to further shards.
func (n unixNode) shards() (steps []step) {
	width := len(n.slot(0))
	for i, name := range n.names {
		if len(name) == width {
			steps = append(steps, step{cid: n.links[i]})
		}
	}
	return steps
}

func (n unixNode) link(name string) (cid.Cid, bool) {
	for i := range n.names {
		if n.names[i] == name {
			return n.links[i], true
		}
	}
	return cid.Undef, false
}

// entry looks a name up in a directory, and loads the shards on the way. It does not use go-unixfsnode's
// shards, which panic on a bit field that is too long.
func (n unixNode) entry(name string, load func(cid.Cid) (Block, error)) (cid.Cid, error) {
	if n.kind != data.Data_HAMTShard {
		if c, ok := n.link(name); ok && !n.isFile() {
			return c, nil
		}
		return cid.Undef, ErrNoPath
	}
	sum, err := multihash.Sum([]byte(name), multihash.MURMUR3X64_64, -1)
	if err != nil {
		return cid.Undef, err
	}
	hash := binary.BigEndian.Uint64(sum[len(sum)-8:])
	for used := 0; n.kind == data.Data_HAMTShard && used < 64; {
		width := bits.TrailingZeros64(uint64(n.fanout))
		slot := n.slot(hash << used >> (64 - width))
		used += width
		if c, ok := n.link(slot + name); ok {
			return c, nil
		}
		c, ok := n.link(slot)
		if !ok {
			break
		}
		b, err := load(c)
		if err == nil {
			n, err = b.unixFS()
		}
		if err != nil {
			return cid.Undef, err
		}
	}
	return cid.Undef, ErrNoPath
}

// WriteFile writes the UnixFS file at a path below a root.
func WriteFile(ctx context.Context, s Source, root cid.Cid, path []string, w io.Writer) error {
	t, err := Resolve(ctx, s, root, path)
	if err != nil {
		return err
	}
	return Walker{Source: s}.run(ctx, []step{{cid: t.Block.CID, block: &t.Block}}, func(s step, b Block) ([]step, error) {
		n, err := b.unixFS()
		switch {
		case err != nil:
			return nil, err
		case !n.isFile():
			return nil, fmt.Errorf("%s is %w", b.CID, ErrNotFile)
		case s.part != nil && s.part.size != n.size:
			return nil, fmt.Errorf("%w: block %s has %d bytes of the file, but its parent states %d", ErrInvalid, b.CID, n.size, s.part.size)
		}
		_, err = w.Write(n.content)
		return n.parts(Whole()), err
	})
}
