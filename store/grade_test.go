package store

import (
	"bytes"
	"math/rand/v2"
	"testing"

	"holdfast/internal/ident"

	"lukechampine.com/blake3/bao"
)

func damageable(size int) (data, outboard []byte, root ident.CID) {
	data = make([]byte, size)
	rand.NewChaCha8([32]byte{}).Read(data)
	outboard, _ = bao.EncodeBuf(data, Group, true)
	return data, outboard, ident.SumRaw(data)
}

// One wrong byte anywhere in the outboard and one in the data cost at most the group that has it, unless
// both hit the hash of one group: then its neighbour is lost too.
func TestProveGroupsWithBothPartsDamaged(t *testing.T) {
	const size, bad = 6*GroupSize + 100, 2
	data, outboard, root := damageable(size)
	data[bad*GroupSize] ^= 1
	for at := prefixSize; at < len(outboard); at += nodeSize / 2 {
		outboard[at] ^= 1
		var unproved []int
		for i, proof := range ProveGroups(bytes.NewReader(data), size, outboard, root) {
			if !proof.Matches(data[i*GroupSize : min(size, (i+1)*GroupSize)]) {
				unproved = append(unproved, i)
			}
		}
		if len(unproved) == 0 || unproved[0] != bad || unproved[len(unproved)-1] > bad+1 {
			t.Errorf("outboard byte %d: groups %v are not proved", at, unproved)
		}
		outboard[at] ^= 1
	}
}

func TestUnflip(t *testing.T) {
	for _, size := range []int{1, 1024, 1025, 5000, GroupSize, GroupSize + 3000} {
		data, outboard, root := damageable(size)
		proofs := ProveGroups(bytes.NewReader(data), int64(size), outboard, root)
		proof, want := proofs[len(proofs)-1], data[(len(proofs)-1)*GroupSize:]
		got, at := bytes.Clone(want), len(want)*2/3
		got[at] ^= 0x40
		if found, ok := proof.Unflip(got, max(0, at-20)); !ok || found != at || !bytes.Equal(got, want) {
			t.Errorf("size %d: byte %d, %v; want %d", size, found, ok, at)
		}
	}
	data, outboard, root := damageable(100)
	proof := ProveGroups(bytes.NewReader(data), 100, outboard, root)[0]
	data[5] ^= 3
	before := bytes.Clone(data)
	if _, ok := proof.Unflip(data, 0); ok || !bytes.Equal(data, before) {
		t.Error("two wrong bits were taken for one, or the group was changed")
	}
}
