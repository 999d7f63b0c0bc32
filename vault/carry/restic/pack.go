package restic

import (
	"encoding/binary"
	"fmt"
	"math"
	"os"
	"path/filepath"
)

const maxHeader = 32 << 20

var errHeader = fmt.Errorf("%w: malformed header", ErrDamaged)

// readPack returns a range of a pack. A negative offset counts from its end.
func (r *Repository) readPack(id ID, offset, length int64) (p []byte, err error) {
	open := func() (*os.File, int64, error) {
		name := id.String()
		return r.openFile(filepath.Join("data", name[:2], name))
	}
	err = r.packs.use(id, open, func(pack openPack) error {
		if offset < 0 {
			offset += pack.size
		}
		if offset < 0 || offset+length > pack.size {
			return fmt.Errorf("%w: the file is too short", ErrDamaged)
		}
		p = make([]byte, length)
		_, err := pack.ReadAt(p, offset)
		return err
	})
	return p, err
}

// readHeader lists the blobs of a pack. The pack ends with the header, and the header's length.
func (r *Repository) readHeader(id ID) ([]blob, error) {
	p, err := r.readPack(id, -4, 4)
	if err != nil {
		return nil, err
	}
	length := int64(binary.LittleEndian.Uint32(p))
	if length > maxHeader {
		return nil, errHeader
	}
	if p, err = r.readPack(id, -4-length, length); err == nil {
		p, err = r.key.open(p)
	}
	if err != nil {
		return nil, err
	}
	return parseHeader(p)
}

// parseHeader reads entries of a type, a length, the plaintext's length if compressed, and an ID.
func parseHeader(p []byte) (blobs []blob, err error) {
	const firstCompressed, lastType = 2, 3
	var offset uint32
	for len(p) > 0 {
		at := 5 // of the ID
		if p[0] >= firstCompressed {
			at += 4
		}
		if p[0] > lastType || len(p) < at+len(ID{}) {
			return nil, errHeader
		}
		b := blob{ID: ID(p[at:]), Offset: offset, Length: binary.LittleEndian.Uint32(p[1:])}
		if p[0] >= firstCompressed {
			b.Plain = binary.LittleEndian.Uint32(p[5:])
		}
		if b.Length > math.MaxUint32-offset {
			return nil, errHeader
		}
		blobs, offset, p = append(blobs, b), offset+b.Length, p[at+len(ID{}):]
	}
	return blobs, nil
}

// readBlob returns the plaintext of the first copy that is intact. It is safe for concurrent use.
func (r *Repository) readBlob(id ID, limit uint32) ([]byte, error) {
	var failed error
	for _, b := range r.index.copies(id) {
		p, err := r.readCopy(b, limit)
		if err == nil {
			return p, nil
		}
		failed = fmt.Errorf("blob %s in pack %s: %w", id.Short(), r.index.packs[b.pack].Short(), err)
	}
	if failed == nil {
		failed = fmt.Errorf("%w: no pack has blob %s", ErrDamaged, id.Short())
	}
	return nil, failed
}

func (r *Repository) readCopy(b blob, limit uint32) ([]byte, error) {
	if size := max(b.Length, b.Plain); size > limit {
		return nil, fmt.Errorf("%w: %d bytes", ErrUnsupported, size)
	}
	p, err := r.readPack(r.index.packs[b.pack], int64(b.Offset), int64(b.Length))
	if err == nil {
		p, err = r.key.open(p)
	}
	if err == nil && b.Plain > 0 {
		if p, err = r.expand(p, b.Plain); err == nil && len(p) != int(b.Plain) {
			err = fmt.Errorf("%w: %d bytes, not %d", ErrDamaged, len(p), b.Plain)
		}
	}
	if err != nil {
		return nil, err
	}
	return p, b.ID.check(p)
}
