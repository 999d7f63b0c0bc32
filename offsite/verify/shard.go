package verify

import (
	"bufio"
	"bytes"
	"errors"
	"io"

	"holdfast/erasure"
	"holdfast/store"
	"holdfast/store/disk"
)

// ShardSize returns the length of the shard files of a segment.
func ShardSize(encoded []byte, d erasure.Descriptor) int64 {
	return disk.PayloadOffset(encoded) + d.RowSize() + store.OutboardSize(d.RowSize())
}

// Ranges reads n bytes of a file at an offset. The caller closes the reader.
type Ranges func(offset, n int64) (io.ReadCloser, error)

// Shard reports whether a file is a whole, intact shard.
func Shard(key store.Key, file []byte) bool {
	ok, _ := ShardPart(key, int64(len(file)), InMemory(file), All) // memory does not fail
	return ok
}

// InMemory returns the ranges of a file that was read already.
func InMemory(file []byte) Ranges {
	return func(offset, n int64) (io.ReadCloser, error) {
		return io.NopCloser(io.NewSectionReader(bytes.NewReader(file), offset, n)), nil
	}
}

// All makes ShardPart verify every group.
const All = -1

// ShardPart verifies the header of a shard file of some size, and one group of its payload with three reads. The
// group's number is taken modulo their count. An error is that of a read, and says nothing of the shard.
func ShardPart(key store.Key, size int64, file Ranges, group int64) (ok bool, _ error) {
	head, err := read(file, 0, min(size, disk.MaxHeader))
	if err != nil {
		return false, err
	}
	named, noKey := disk.ParseKey(head)
	encoded, _ := disk.HeaderDescriptor(head) // an intact header has one
	d, noDescriptor := erasure.ParseDescriptor(encoded)
	if noKey != nil || noDescriptor != nil || named != key || size != ShardSize(encoded, d) {
		return false, nil
	}
	start, row := disk.PayloadOffset(encoded), d.RowSize()
	outboard, err := read(file, start+row, store.OutboardSize(row))
	if err != nil {
		return false, err
	}
	from, n := int64(0), row
	if group != All {
		from = group % store.Groups(row) * store.GroupSize
		n = min(store.GroupSize, row-from)
	}
	r, err := file(start+from, n)
	if err != nil {
		return false, err
	}
	defer r.Close()
	data := &inOrder{r: bufio.NewReader(r), at: from}
	p, err := store.NewPayload(data, row, outboard, d.Shards[key.Index])
	return err == nil && p.Slice(io.Discard, from, n) == nil, data.failure
}

// read returns fewer bytes if the file ends.
func read(file Ranges, offset, n int64) ([]byte, error) {
	if n == 0 {
		return nil, nil
	}
	r, err := file(offset, n)
	if err != nil {
		return nil, err
	}
	defer r.Close()
	return io.ReadAll(io.LimitReader(r, n))
}

var errOutOfOrder = errors.New("a shard was not verified from start to end")

// inOrder lets a payload be verified as it arrives, so that it is never in memory as a whole.
type inOrder struct {
	r       io.Reader
	at      int64
	failure error // other than an early end
}

func (o *inOrder) ReadAt(p []byte, offset int64) (int, error) {
	if offset != o.at {
		o.failure = errOutOfOrder
		return 0, o.failure
	}
	n, err := io.ReadFull(o.r, p)
	if o.at += int64(n); err != nil && err != io.EOF && err != io.ErrUnexpectedEOF {
		o.failure = err
	}
	return n, err
}
