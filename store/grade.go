package store

import (
	"io"

	"holdfast/internal/ident"

	"lukechampine.com/blake3/guts"
)

// GroupProof is what a damaged shard file proves about one group of its payload. The zero value
// proves nothing: the outboard above the group is lost.
type GroupProof struct {
	known bool
	cv    [8]uint32
	pos   int64
	flags uint32
}

// Known reports whether the group's hash follows from the payload's CID.
func (g GroupProof) Known() bool { return g.known }

// Matches reports whether p is the group.
func (g GroupProof) Matches(p []byte) bool {
	var group [GroupSize]byte
	return g.known && groupHash(&group, g.pos, int64(copy(group[:], p)), g.flags) == g.cv
}

// ProveGroups returns the proof of each group of a payload whose data and outboard may both be
// damaged. The outboard has its full length, with zeros for what is lost. Where an inner node is
// damaged, its halves are computed from the nodes or the data below it. Data is read once, in order,
// and only if the outboard is damaged.
func ProveGroups(data io.ReaderAt, size int64, outboard []byte, root ident.CID) []GroupProof {
	p := prover{stored: outboard[prefixSize:], proofs: make([]GroupProof, Groups(size))}
	p.remade = p.stored
	if (&Payload{data, size, outboard, root}).Sound() != nil {
		remade, group, at := make([]byte, len(outboard)), new([GroupSize]byte), int64(0)
		MakeOutboard(remade, size, func(n int) (*[GroupSize]byte, error) { // fails only if this does
			data.ReadAt(group[:n], at) // what cannot be read has a wrong hash, like other damage
			at += int64(n)
			return group, nil
		})
		p.remade = remade[prefixSize:]
	}
	p.subtree(words(root.Hash()), 0, 0, size, guts.FlagRoot)
	return p.proofs
}

// prover has the inner nodes as the file stores them, and as they follow from its data.
type prover struct {
	stored, remade []byte
	proofs         []GroupProof
}

// subtree proves the n bytes at pos, whose hash is cv and whose inner node is at offset node.
func (p *prover) subtree(cv [8]uint32, node, pos, n int64, flags uint32) {
	if n <= GroupSize {
		p.proofs[pos/GroupSize] = GroupProof{true, cv, pos, flags}
		return
	}
	half := leftSize(n)
	leftNode, rightNode := node+nodeSize, node+nodeSize*Groups(half)
	for _, left := range p.readings(node, leftNode, half) {
		for _, right := range p.readings(node+nodeSize/2, rightNode, n-half) {
			if guts.ChainingValue(guts.ParentNode(left, right, &guts.IV, flags)) == cv {
				p.subtree(left, leftNode, pos, half, 0)
				p.subtree(right, rightNode, pos+half, n-half, 0)
				return
			}
		}
	}
}

// readings returns the possible values of the hash at offset at, which covers n bytes and has its own
// inner node at offset below.
func (p *prover) readings(at, below, n int64) [][8]uint32 {
	all := [][8]uint32{words([32]byte(p.stored[at:])), words([32]byte(p.remade[at:]))}
	if n > GroupSize {
		left, right := words([32]byte(p.stored[below:])), words([32]byte(p.stored[below+nodeSize/2:]))
		all = append(all, guts.ChainingValue(guts.ParentNode(left, right, &guts.IV, 0)))
	}
	return all
}

// WriteGroups writes the whole groups that overlap the n bytes at off, each after it has been verified.
func (p *Payload) WriteGroups(w io.Writer, off, n int64) error {
	if off < 0 || n <= 0 || off > p.size || n > p.size-off {
		return ErrRange
	}
	return p.walk(w, off, n, false)
}
