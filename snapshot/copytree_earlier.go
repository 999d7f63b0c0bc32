package snapshot

import (
	"context"

	"holdfast/seal"
)

// earlierDir reads one directory of an EarlierCopy on both sides in step. After an error it knows nothing.
type earlierDir struct {
	copy *EarlierCopy
	at   copyPlace

	isOpen         bool // false has it seek the next name, in place of reading up to it
	from, to       *DirReader
	before, became *Node
}

func (e *earlierDir) open(ctx context.Context, name string) {
	e.isOpen, e.from = true, nil
	if e.at.before == (seal.ChunkID{}) || e.at.Level > deepLevel {
		return
	}
	from, err := NewDirReader(ctx, e.copy.From, e.at.before, e.at.Level)
	to, failed := NewDirReader(ctx, e.copy.To, e.at.became, e.at.Level)
	if err != nil || failed != nil {
		return
	}
	from.skipTo(ctx, name)
	to.skipTo(ctx, name)
	e.from, e.to, e.before, e.became = from, to, &Node{}, &Node{}
}

// find returns the nodes of the same name and type, or zero ones. Names must be asked for in order.
func (e *earlierDir) find(ctx context.Context, n *Node) (before, became *Node) {
	if !e.isOpen {
		e.open(ctx, string(n.Name))
	}
	reach := func(d *DirReader, at **Node) bool {
		for e.from != nil && string((*at).Name) < string(n.Name) {
			var err error
			if *at, err = d.Read(ctx); err != nil {
				e.from = nil
			}
		}
		return e.from != nil && string((*at).Name) == string(n.Name) && (*at).Type == n.Type
	}
	if !reach(e.from, &e.before) || !reach(e.to, &e.became) {
		return &Node{}, &Node{}
	}
	return e.before, e.became
}
