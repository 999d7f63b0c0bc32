//go:build slow

package past

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/zeebo/blake3"

	"holdfast/snapshot"
)

func (b *bed) Chunks(_ context.Context, rows []byte, f func(int, []byte) error) error {
	for i := range len(rows) / snapshot.RowSize {
		p, ok := b.objects[snapshot.RowAt(rows, i).ID]
		if !ok {
			return errors.New("lost")
		}
		if err := f(i, p); err != nil {
			return err
		}
	}
	return nil
}

// stored cuts content at random places, and stores some of its zeros as holes.
func (b *bed) stored(rng *rand.Rand, content []byte) snapshot.Node {
	n, data := snapshot.Node{Name: []byte("f"), Type: snapshot.File, Size: int64(len(content))}, []byte{}
	for i, c := range content {
		if c == 0 && rng.IntN(4) > 0 {
			continue
		}
		if k := len(n.Extents); k == 0 || n.Extents[k-2]+n.Extents[k-1] != int64(i) {
			n.Extents = append(n.Extents, int64(i), 0)
		}
		n.Extents[len(n.Extents)-1]++
		data = append(data, c)
	}
	if len(data) == len(content) {
		n.Extents = nil
	}
	for len(data) > 0 {
		chunk := data[:1+rng.IntN(min(4, len(data)))]
		data, b.objects[blake3.Sum256(chunk)] = data[len(chunk):], chunk
		n.Content = snapshot.AppendRow(n.Content, snapshot.Row{ID: blake3.Sum256(chunk), Length: int64(len(chunk))})
	}
	return n
}

func TestContentIsComparedHoweverItIsStored(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	for range 500 {
		b, r := newBed()
		old := make([]byte, 1+rng.IntN(12))
		for i := range old {
			old[i] = byte(rng.IntN(2))
		}
		changed := slices.Clone(old)
		changed[rng.IntN(len(old))] ^= byte(rng.IntN(2))
		for i, content := range [][]byte{old, changed} {
			n := b.stored(rng, content)
			n.MTime[0] = int64(i)
			b.snap(b.dir("d", n))
		}
		d, err := r.Diff(t.Context(), Side{b.snaps[0], "/"}, Side{b.snaps[1], "/"}, DiffOptions{Changed: func(Change) {}})
		expected := "0 1 1 2 <nil> []"
		if !bytes.Equal(old, changed) {
			expected = "1 2 2 2 <nil> []"
		}
		versions := func(path string, metadata bool) int { return len(r.History(t.Context(), b.snaps, path, metadata)) }
		want(t, expected, d.ChangedFiles, versions("/d/f", false), versions("/d", false), versions("/d", true), err, b.failed)
	}
}

func TestUnreadableContentIsNotTheSame(t *testing.T) {
	b, r := newBed()
	cut := file("f", "ab")
	cut.Content = slices.Concat(file("", "a").Content, file("", "b").Content)
	b.snap(file("f", "ab"))
	b.snap(cut)
	want(t, "2 [0/f]", len(r.History(t.Context(), b.snaps, "/f", false)), b.failed)
}

func TestHistoryComparesLikeWithLike(t *testing.T) {
	b, r := newBed()
	for range 2 {
		b.snap(b.dir("srv", b.dir("mail"))).Info.Paths = [][]byte{[]byte("/srv/mail")}
		b.snap(b.dir("srv", b.dir("shop"))).Info.Paths = [][]byte{[]byte("/srv/shop")}
	}
	want(t, "2", len(r.History(t.Context(), b.snaps, "/srv", false)))

	b, r = newBed()
	b.snap(file("e\u0301", "1"), file("u\u0308", "1"), file("\u00fc", "2"))
	b.snap(file("e\u0301", "2"), file("u\u0308", "1"))
	for typed, expected := range map[string]string{"/\u00e9": `[1"/e\u0301" 2"/e\u0301"]`, "/\u00fc": `[1"/\u00fc" 0"/\u00fc"]`} {
		var got []string
		for _, v := range r.History(t.Context(), b.snaps, typed, false) {
			got = append(got, fmt.Sprintf("%d%+q", v.Number, v.Path))
		}
		want(t, expected, got)
	}
}
