package restic

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"slices"
)

// index says where blobs are, in 48 bytes for each. A blob may be in several packs.
type index struct {
	packs []ID
	blobs []blob // sorted by ID
}

// blob is one copy of a blob, with the field names of an index file.
type blob struct {
	ID             ID
	Offset, Length uint32
	Plain          uint32 `json:"uncompressed_length"` // 0: not compressed
	pack           uint32 // in index.packs
}

func (x *index) add(pack ID, blobs []blob) {
	for _, b := range blobs {
		b.pack = uint32(len(x.packs))
		x.blobs = append(x.blobs, b)
	}
	x.packs = append(x.packs, pack)
}

func byID(a, b blob) int { return bytes.Compare(a.ID[:], b.ID[:]) }

func (x *index) copies(id ID) []blob {
	first, _ := slices.BinarySearchFunc(x.blobs, blob{ID: id}, byID)
	end := first
	for end < len(x.blobs) && x.blobs[end].ID == id {
		end++
	}
	return x.blobs[first:end]
}

// plainSize returns the length of a file that consists of the blobs; false if one is missing.
func (x *index) plainSize(blobs []ID) (size int64, ok bool) {
	for _, id := range blobs {
		copies := x.copies(id)
		if len(copies) == 0 {
			return 0, false
		}
		size += cmp.Or(int64(copies[0].Plain), int64(copies[0].Length)-overhead)
	}
	return size, true
}

// loadIndex reads the index files, and the headers of packs that none of them lists: a damaged index
// costs no snapshot. It is called after snapshots were listed, since restic writes those last.
// What cannot be read goes to warn.
func (r *Repository) loadIndex(ctx context.Context, warn func(error)) error {
	x, listed := new(index), map[ID]bool{}
	files, err := r.list("index")
	if err != nil {
		warn(err)
	}
	for _, id := range files {
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		var file struct {
			Packs []struct {
				ID    ID
				Blobs []blob
			}
		}
		if err := r.readDocument("index", id, &file); err != nil {
			warn(fmt.Errorf("index %s: %w; the packs' own headers are read instead", id.Short(), err))
			continue
		}
		for _, pack := range file.Packs {
			x.add(pack.ID, pack.Blobs)
			listed[pack.ID] = true
		}
	}
	r.addUnlisted(ctx, x, listed, warn)
	slices.SortFunc(x.blobs, byID)
	r.index = x
	return context.Cause(ctx)
}

func (r *Repository) addUnlisted(ctx context.Context, x *index, listed map[ID]bool, warn func(error)) {
	for first := range 256 {
		packs, err := r.list(filepath.Join("data", fmt.Sprintf("%02x", first)))
		if err != nil {
			warn(err)
		}
		for _, id := range packs {
			if listed[id] || ctx.Err() != nil {
				continue
			}
			blobs, err := r.readHeader(id)
			if err != nil {
				warn(fmt.Errorf("pack %s: %w", id.Short(), err))
			}
			x.add(id, blobs)
		}
	}
}
