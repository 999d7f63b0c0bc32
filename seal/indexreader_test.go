package seal

import (
	"bytes"
	"errors"
	"slices"
	"testing"
)

// readInRows reads a sealed index part three rows at a time, and returns the segment row of each.
func readInRows(sealed []byte, ids ...Identity) (chunks []IndexChunk, segments []IndexSegment, _ error) {
	x, err := OpenIndex(bytes.NewReader(sealed), int64(len(sealed)), ids)
	if err != nil {
		return nil, nil, err
	}
	for i := 0; i < x.Len(); i += 3 {
		rows, err := x.Chunks(i, 3)
		if err != nil {
			return nil, nil, err
		}
		for _, row := range rows {
			in, err := x.Segment(row)
			if err != nil {
				return nil, nil, err
			}
			chunks, segments = append(chunks, row), append(segments, in)
		}
	}
	return chunks, segments, nil
}

// An IndexReader gives the rows that ParseIndex gives, and none from changed bytes.
func FuzzIndexReader(f *testing.F) {
	good := forceIndex(exampleIndex())
	f.Add(good)
	f.Add(good[:100])
	f.Add(forceIndex(Index{}))
	f.Add(forceIndex(Index{Chunks: exampleIndex().Chunks}))
	f.Add([]byte(indexMagic))
	id, other := testIdentity(f, 1), testIdentity(f, 2)
	f.Fuzz(func(t *testing.T, p []byte) {
		sealed, err := SealBytes(p, id.Recipient())
		if err != nil {
			t.Fatal(err)
		}
		chunks, segments, err := readInRows(sealed, other, id)
		whole, refusal := ParseIndex(p)
		isMalformed := errors.Is(err, ErrMalformed) || errors.Is(err, ErrVersion)
		switch {
		case err != nil && !isMalformed, err != nil && refusal == nil:
			t.Fatalf("error %v", err)
		case refusal != nil:
			return
		case !slices.Equal(chunks, whole.Chunks):
			t.Fatalf("rows %v, and not %v", chunks, whole.Chunks)
		}
		for i, c := range chunks {
			if segments[i] != whole.Segments[c.Segment] {
				t.Fatalf("row %d is in %v", i, segments[i])
			}
		}
		sealed[len(sealed)-1] ^= 1
		if _, _, err := readInRows(sealed, id); !errors.Is(err, ErrSealed) {
			t.Fatalf("changed bytes give %v", err)
		}
	})
}
