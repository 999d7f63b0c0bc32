package dag

import (
	"bufio"
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"github.com/ipfs/go-cid"
	car "github.com/ipld/go-car/v2"
	"github.com/ipld/go-ipld-prime"
	"github.com/ipld/go-ipld-prime/codec/dagcbor"
	"github.com/ipld/go-ipld-prime/datamodel"
	"github.com/ipld/go-ipld-prime/fluent/qp"
	cidlink "github.com/ipld/go-ipld-prime/linking/cid"
	"github.com/ipld/go-ipld-prime/node/basicnode"
)

const (
	maxHeader = 64 << 10
	buffer    = 64 << 10
)

// tally notes what go-car does not report: it takes some truncated files for whole ones.
type tally struct {
	r    io.Reader
	read int64
	err  error
}

func (t *tally) Read(p []byte) (int, error) {
	n, err := t.r.Read(p)
	t.read += int64(n)
	if err != nil && n == 0 {
		t.err = err
	}
	return n, err
}

func (t *tally) explain(err error) error {
	switch {
	case t.err != nil && t.err != io.EOF:
		return fmt.Errorf("read the CAR: %w", t.err)
	case t.err != nil, errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
		return fmt.Errorf("%w: the CAR is truncated after %d bytes", ErrInvalid, t.read)
	}
	return fmt.Errorf("%w: the CAR is malformed at byte %d, or has a block above 2 MiB: %.200s", ErrInvalid, t.read, err.Error())
}

// recognize tells other files from damaged CARs, and consumes nothing. A header is a length, and then a CBOR map
// whose keys are roots and version.
func recognize(r *bufio.Reader) error {
	start, err := r.Peek(16)
	switch {
	case err != nil && err != io.EOF:
		return fmt.Errorf("read the CAR: %w", err)
	case len(start) == 0:
		return fmt.Errorf("%w: it is empty", ErrNotCAR)
	case !bytes.Contains(start, []byte("\x65roots")) && !bytes.Contains(start, []byte("\x67version")):
		return ErrNotCAR
	}
	return nil
}

// ReadCAR calls each with the verified blocks of a CAR of version 1 or 2, and returns its roots, of which
// there is at least one. Each may keep the data. The index of version 2 is not read.
func ReadCAR(r io.Reader, limits Limits, each func(Block) error) ([]cid.Cid, error) {
	buffered := bufio.NewReaderSize(r, buffer)
	if err := recognize(buffered); err != nil {
		return nil, err
	}
	in := &tally{r: buffered}
	// Verify does the checking: go-car would take weak hashes.
	blocks, err := car.NewBlockReader(in, car.WithTrustedCAR(true),
		car.MaxAllowedHeaderSize(maxHeader), car.MaxAllowedSectionSize(MaxBlock+maxText))
	if err != nil {
		return nil, in.explain(err)
	}
	if len(blocks.Roots) == 0 {
		return nil, fmt.Errorf("%w: the CAR names no root", ErrInvalid)
	}
	for _, root := range blocks.Roots {
		if err := accept(root); err != nil {
			return nil, err
		}
	}
	for range limits.blocks() + 1 {
		before := in.read
		b, err := blocks.Next()
		// Version 2 states its length, so it ends before its input does.
		if err == io.EOF && in.read == before && (blocks.Version == 1 || in.err == nil) {
			return blocks.Roots, nil
		} else if err != nil {
			return nil, in.explain(err)
		}
		if err := Verify(b.Cid(), b.RawData()); err != nil {
			return nil, err
		}
		if err := each(Block{CID: b.Cid(), Data: b.RawData(), Size: int64(len(b.RawData()))}); err != nil {
			return nil, err
		}
	}
	return nil, fmt.Errorf("%w: the CAR has more than %d blocks", ErrLimit, limits.blocks())
}

// Complete reports whether a CAR is intact, and has a root and every block that one of its blocks links to.
func Complete(r io.Reader, root cid.Cid) bool {
	have, needed := Set{}, Set{}
	needed.Add(root.KeyString())
	_, err := ReadCAR(r, Limits{}, func(b Block) error {
		links, err := b.Links()
		have.Add(b.CID.KeyString())
		needed.Add(b.CID.KeyString())
		for _, c := range links {
			needed.Add(c.KeyString())
		}
		return err
	})
	return err == nil && len(have) == len(needed)
}

// WriteCAR writes a CAR of version 1 with the blocks that fill puts.
func WriteCAR(w io.Writer, root cid.Cid, fill func(put func(Block) error) error) error {
	node, err := qp.BuildMap(basicnode.Prototype.Map, 2, func(m datamodel.MapAssembler) {
		qp.MapEntry(m, "roots", qp.List(1, func(l datamodel.ListAssembler) { qp.ListEntry(l, qp.Link(cidlink.Link{Cid: root})) }))
		qp.MapEntry(m, "version", qp.Int(1))
	})
	if err != nil {
		return err
	}
	header, err := ipld.Encode(node, dagcbor.Encode)
	if err != nil {
		return err
	}
	out := bufio.NewWriterSize(w, buffer)
	section := func(name string, data []byte) error {
		_, _ = out.Write(append(binary.AppendUvarint(out.AvailableBuffer(), uint64(len(name)+len(data))), name...)) // errors are sticky
		_, err := out.Write(data)
		return err
	}
	if err := section("", header); err != nil {
		return err
	}
	if err := fill(func(b Block) error { return section(b.CID.KeyString(), b.Data) }); err != nil {
		return err
	}
	return out.Flush()
}

// Export writes a whole DAG as `ipfs dag export` does. After an error, what was written is incomplete.
func Export(ctx context.Context, s Source, root cid.Cid, w io.Writer) error {
	return WriteCAR(w, root, func(put func(Block) error) error {
		return Walker{Source: s, Seen: Set{}}.Walk(ctx, put, root)
	})
}
