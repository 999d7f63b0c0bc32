package disk

import (
	"io"
	"os"

	"holdfast/erasure"
	"holdfast/store"
)

// VerifyFile reads a whole shard file of a volume that need not be open, and returns the code of its segment.
// It fails if the file is damaged, or is that of another shard.
func VerifyFile(path string, key store.Key) (erasure.Code, error) {
	f, err := os.Open(path)
	if err != nil {
		return erasure.Code{}, err
	}
	defer f.Close()
	h, err := readHeader(f)
	if err != nil {
		return erasure.Code{}, err
	}
	if h.key != key {
		return erasure.Code{}, store.ErrCorrupt
	}
	d, err := key.Describes(h.descriptor)
	if err != nil {
		return erasure.Code{}, err
	}
	start, size := PayloadOffset(h.descriptor), h.payload()
	outboard := make([]byte, store.OutboardSize(size))
	if _, err := f.ReadAt(outboard, start+size); err != nil {
		return erasure.Code{}, err
	}
	payload, err := store.NewPayload(io.NewSectionReader(f, start, size), size, outboard, h.root())
	if err != nil {
		return erasure.Code{}, err
	}
	_, err = payload.WriteTo(io.Discard)
	return d.Code(), err
}
