package disks

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"holdfast/erasure"
	"holdfast/internal/dev/effort"
	"holdfast/internal/ident"
	"holdfast/seal"
	"holdfast/store/storetest"
	"holdfast/vault/index"
	"holdfast/vault/object"
)

// sealedRack is a rack whose segment holds real chunks.
type sealedRack struct {
	*rack
	identity seal.Identity
	places   []index.Place
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func newSealedRack(t *testing.T, code erasure.Code) sealedRack {
	r, sealed := sealedRack{identity: must(seal.NewIdentity([32]byte{1}))}, &bytes.Buffer{}
	w := must(seal.NewSectionWriter(sealed, 1<<20, r.identity.Recipient()))
	for i := range 3 * code.K {
		p := bytes.Repeat([]byte{byte(i)}, 50_000)
		must(w.Add(seal.Row{ID: seal.Keys{}.ID(seal.KindTree, p), Kind: seal.KindTree, Plain: uint32(len(p))}, p))
	}
	header := must(w.Close(false))
	r.rack = rackWith(t, must(storetest.SegmentOf(code, sealed.Bytes())))
	for _, row := range w.Rows() {
		r.places = append(r.places, index.Place{Segment: r.seg.CID, Header: uint32(header), Sealed: uint64(sealed.Len()), Row: row})
	}
	return r
}

func (r sealedRack) reader() *object.Reader {
	cfg := object.ReaderConfig{Identities: []seal.Identity{r.identity}, Places: func(_ seal.Kind, id seal.ChunkID) ([]index.Place, error) {
		return slices.DeleteFunc(slices.Clone(r.places), func(p index.Place) bool { return p.Row.ID != id }), nil
	}}
	return object.NewReader(r.write().find(r.dir).Shelf(r.t.Context(), r.vault, func(ident.CID) []byte { return nil }).Attach(cfg))
}

// harm truncates, wipes and flips at random, and returns which bytes of each row are left, and what it did.
func (r sealedRack) harm(random *rand.Rand, disks int) (left [][]bool, story string) {
	size := len(r.seg.Rows[0])
	left = make([][]bool, len(r.files))
	for i, row := range random.Perm(len(r.files)) {
		if left[row] = slices.Repeat([]bool{i < disks}, size); i >= disks {
			r.files[row] = nil
			continue
		}
		payload, at := r.files[row][r.start:][:size], random.IntN(size)
		if i == 0 {
			payload[at] ^= 1
			left[row][at] = false
			story += fmt.Sprintf("; row %d flipped at %d", row, at)
		} else if end := min(size, at+blockSize); random.IntN(2) == 0 {
			clear(payload[at:end])
			clear(left[row][at:end])
			story += fmt.Sprintf("; row %d wiped at %d", row, at)
		}
		if end := size - random.IntN(size/3); random.IntN(4) > 0 {
			r.files[row] = r.files[row][:r.start+end]
			clear(left[row][end:])
			story += fmt.Sprintf("; row %d cut at %d", row, end)
		}
	}
	return left, story
}

// determined reports whether each byte in a range of a segment is left, or its column in k rows.
func determined(left [][]bool, k int, from, to int64) bool {
	for at := int(from); at < int(to); at++ {
		column, rows := at%len(left[0]), 0
		for _, row := range left {
			if row[column] {
				rows++
			}
		}
		if rows < k && !left[at/len(left[0])][column] {
			return false
		}
	}
	return true
}

// Whatever else is lost of the segment, a chunk comes back if its bytes and the key's are determined.
func TestEveryDeterminedChunkComesBack(t *testing.T) {
	read := 0
	for _, round := range effort.Pick([]int{45, 146}, []int{0, 1, 2, 3, 4, 5, 45, 80, 116, 146, 275, 304}) { // from 45 on, a bit and a gap meet in a group
		random, code := rand.New(rand.NewPCG(uint64(round), 2)), erasure.Code{K: 2 + round%2*2, N: 4 + round%2*4}
		r := newSealedRack(t, code)
		left, story := r.harm(random, code.K+round/2%3)
		reader := r.reader()
		for _, p := range r.places {
			from, to := seal.CipherRange(int(p.Header), int64(p.Row.Offset), int64(p.Row.Stored))
			if !determined(left, code.K, 0, int64(p.Header)+16) || !determined(left, code.K, from, min(to, int64(p.Sealed))) {
				continue
			}
			read++
			if _, err := reader.Tree(t.Context(), p.Row.ID); err != nil {
				t.Errorf("round %d, bytes %d to %d, rows of %d%s: %.60v", round, from, to, len(left[0]), story, err)
				break
			}
		}
		reader.Close()
	}
	if read == 0 {
		t.Error("no chunk was determined")
	}
}

func TestKeyOutlivesItsGroup(t *testing.T) {
	r := newSealedRack(t, erasure.Code{K: 2, N: 4})
	clear(r.files[:2])
	copy(r.files[2][2*blockSize:], "noise")
	reader := r.reader()
	defer reader.Close()
	if _, err := reader.Tree(t.Context(), r.places[len(r.places)-1].Row.ID); err != nil {
		t.Error(err)
	}
}
