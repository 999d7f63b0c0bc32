package disk

import (
	"fmt"
	"slices"

	"holdfast/erasure"
	"holdfast/internal/ident"
	"holdfast/store"
)

// ShardFileSize returns the length of what EncodeShard returns.
func ShardFileSize(key store.Key, descriptor []byte) (int64, error) {
	h, err := newHeader(key, descriptor)
	if err != nil {
		return 0, err
	}
	return h.fileSize(), nil
}

// LargeHeaderSize returns where the payload begins in the shard files of a valid code, for segments of 64 KiB or more.
func LargeHeaderSize(code erasure.Code) int64 {
	shards := slices.Repeat([]ident.CID{ident.SumRaw(nil)}, code.N)
	d := erasure.Descriptor{V: 1, K: uint64(code.K), N: uint64(code.N), Size: erasure.MaxSegment, Shards: shards}
	return int64(headerSize(len(d.Encode())))
}

// EncodeShard returns the bytes of a shard file, for a copy that is made outside a volume. The error is
// store.ErrMismatch unless the descriptor and the payload belong to the key. It uses dst's memory, if its
// capacity suffices. The payload may lie anywhere in that memory.
func EncodeShard(dst []byte, key store.Key, descriptor, payload []byte) ([]byte, error) {
	h, err := newHeader(key, descriptor)
	if err != nil {
		return nil, err
	}
	if int64(len(payload)) != h.payload() {
		return nil, fmt.Errorf("%w: payload of another length", store.ErrMismatch)
	}
	if int64(cap(dst)) < h.fileSize() {
		dst = make([]byte, h.fileSize())
	}
	head := h.encode()
	file := dst[:len(head)+len(payload)]
	copy(file[len(head):], payload)
	copy(file, head)
	payload = file[len(head):]
	var group [store.GroupSize]byte
	hash, _ := store.MakeOutboard(file[len(file):h.fileSize()], h.payload(), func(n int) (*[store.GroupSize]byte, error) {
		payload = payload[copy(group[:n], payload):]
		return &group, nil // so MakeOutboard cannot fail
	})
	if hash != h.root().Hash() {
		return nil, fmt.Errorf("%w: payload of another shard", store.ErrMismatch)
	}
	return file[:h.fileSize()], nil
}
