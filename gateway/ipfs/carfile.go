package ipfs

import (
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"strings"
	"unicode"

	"github.com/ipfs/go-cid"

	"holdfast/bucket/roots"
	"holdfast/bucket/table"
	"holdfast/gateway/ipfs/dag"
)

// Bytes of the two parts of a file name.
const (
	maxFileName = 64
	maxFileCID  = 120
)

// FileName returns NAME-CID.car, or CID.car for a root without a name. Every file system can hold it,
// and no other root gets it.
func FileName(r roots.Root) string {
	id := r.CID.String()
	if len(id) > maxFileCID { // an identity CID
		id = fmt.Sprintf("%x", sha256.Sum256(r.CID.Bytes()))
	}
	name := strings.Map(func(c rune) rune {
		if unicode.IsLetter(c) || unicode.IsDigit(c) || c == '-' {
			return c
		}
		return '_'
	}, strings.TrimSuffix(r.Name, ".car"))
	name = strings.Trim(strings.ToValidUTF8(name[:min(len(name), maxFileName)], ""), "_-")
	return strings.TrimPrefix(name+"-"+id+".car", "-")
}

// Salvage writes a CAR with the blocks of a root that can still be reached. It passes over absent blocks,
// and those whose error isLost accepts. It returns what it has written, and how many it has passed over.
func Salvage(ctx context.Context, r table.Reader, root cid.Cid, w io.Writer, isLost func(error) bool) (written Size, lost int, err error) {
	err = dag.WriteCAR(w, root, func(put func(dag.Block) error) error {
		return dag.Walker{Source: &salvager{Source: Blocks(r), isLost: isLost}, Seen: dag.Set{}}.Walk(ctx, func(b dag.Block) error {
			if b.Bare {
				lost++
				return nil
			}
			written.add(b)
			return put(b)
		}, root)
	})
	return written, lost, err
}

// salvager gives a block that cannot be read as a bare one, so that a walk goes on.
type salvager struct {
	dag.Source
	isLost func(error) bool
	singly int // how many blocks are still read one at a time, to find the lost ones among them
}

func (s *salvager) Get(ctx context.Context, cids []cid.Cid, linksOnly bool) ([]dag.Block, error) {
	if s.singly > 0 {
		cids, s.singly = cids[:1], s.singly-1
	}
	blocks, err := s.Source.Get(ctx, cids, linksOnly)
	if err != nil && s.isLost(err) {
		if len(cids) == 1 {
			return []dag.Block{{CID: cids[0], Bare: true}}, nil
		}
		s.singly = len(cids)
		return s.Get(ctx, cids, linksOnly)
	}
	for i, b := range blocks {
		blocks[i].Absent, blocks[i].Bare = false, b.Bare || b.Absent
	}
	return blocks, err
}
