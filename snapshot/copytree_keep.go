package snapshot

import (
	"bytes"
	"context"
	"errors"
	"slices"

	"holdfast/seal"
)

// keeper copies files within one vault. It stores only those chunks that cannot be reused.
type keeper struct {
	*CopyMemory
	from Source
	to   Store
}

func (c *copying) keeper(from Source) keeper { return keeper{c.Memory, from, c.To} }

// chunkAt is the number of a chunk's home, or else the commit that has stored it.
type chunkAt struct{ home, storedIn int32 }

// keptList is a chunk list that needs no change.
type keptList struct {
	needs Needs
	rows  int
}

// errOtherRows says that a chunk was cut anew when it was stored again, so that its list cannot stay.
var errOtherRows = errors.New("the rows have changed")

// file leaves the node as it is, unless a chunk was cut anew.
func (k keeper) file(ctx context.Context, n *Node, needs *Needs) error {
	if len(n.Content) == RowSize && k.reuse(chunkName{seal.KindData, RowAt(n.Content, 0).ID}, needs) { // most files
		return nil
	}
	if len(n.List) > 0 {
		if err := k.listsOf(ctx, n, needs); !errors.Is(err, errOtherRows) {
			return err
		}
	}
	var all []byte
	err := Rows(ctx, k.from, n, func(rows []byte) error {
		if len(all) > maxCopiedRows*RowSize {
			return errManyRows
		}
		kept, err := k.rows(ctx, rows, needs)
		all = append(all, kept...)
		return err
	})
	if err != nil || bytes.Equal(all, n.Content) {
		return err
	}
	if err := n.replaceRows(ctx, needs.Into(k.to), all); err != nil {
		return err
	}
	return n.checkContent()
}

func (k keeper) listsOf(ctx context.Context, n *Node, needs *Needs) error {
	rows := 0
	for row := range slices.Chunk(n.List, ListRowSize) {
		if rows > maxCopiedRows {
			return errManyRows
		}
		list, err := k.list(ctx, row)
		if err != nil {
			return err
		}
		needs.Add(&list.needs)
		rows += list.rows
	}
	return nil
}

// list keeps a chunk list and its chunks. It is remembered with the length that a node has announced for it.
func (k keeper) list(ctx context.Context, row []byte) (*keptList, error) {
	key, id := [ListRowSize]byte(row), seal.ChunkID(row)
	if list, ok := k.lists.Get(key); ok && k.reuser.Renew(&list.needs) {
		return list, nil
	}
	list := &keptList{}
	err := Rows(ctx, k.from, &Node{List: row}, func(rows []byte) error {
		list.rows = len(rows) / RowSize
		kept, err := k.rows(ctx, rows, &list.needs)
		if err == nil && !bytes.Equal(kept, rows) {
			return errOtherRows
		}
		return err
	})
	if err == nil && !k.reuse(chunkName{seal.KindTree, id}, &list.needs) {
		err = k.storeList(ctx, id, &list.needs)
	}
	if err != nil {
		return nil, err
	}
	k.reuser.Finish(&list.needs)
	k.lists.Put(key, list, list.needs.Bulk(), int64(list.rows))
	return list, nil
}

func (k keeper) storeList(ctx context.Context, id seal.ChunkID, needs *Needs) error {
	object, err := k.from.Tree(ctx, id)
	if err != nil {
		return err
	}
	again, err := storeTree(ctx, needs.Into(k.to), object)
	if err == nil && again != id {
		return errOtherRows
	}
	return err
}

// reuse makes the commit refer to a chunk, and reports whether it could.
func (k keeper) reuse(chunk chunkName, needs *Needs) bool {
	at, ok := k.locate(chunk)
	switch {
	case !ok:
	case at.storedIn != 0:
		needs.addFresh(chunk)
	default:
		needs.addHomes(at.home)
	}
	return ok
}

// locate is reuse for a caller that gathers no needs.
func (k keeper) locate(chunk chunkName) (chunkAt, bool) {
	at, isKnown := k.chunks.Get(chunk)
	if isKnown && at.storedIn == k.reuser.commit {
		return at, true
	}
	if isKnown && at.storedIn == 0 && k.reuser.keep(at.home) {
		return at, true
	}
	home, ok := k.reuser.find(chunk)
	if ok {
		k.chunks.Put(chunk, chunkAt{home: home}, 0, 1)
	}
	return chunkAt{home: home}, ok
}

// noteStored remembers that the present commit has stored a data chunk, unless it was cut anew.
func (k keeper) noteStored(row, became []byte) {
	if bytes.Equal(row, became) {
		k.chunks.Put(chunkName{seal.KindData, RowAt(row, 0).ID}, chunkAt{storedIn: k.reuser.commit}, 0, 1)
	}
}

// rows stores those chunks that cannot be reused, and returns the rows of all.
func (k keeper) rows(ctx context.Context, rows []byte, needs *Needs) (out []byte, err error) {
	var lacking Node
	stored := map[seal.ChunkID][]byte{}
	for row := range slices.Chunk(rows, RowSize) {
		id := RowAt(row, 0).ID
		if stored[id] == nil && !k.reuse(chunkName{seal.KindData, id}, needs) {
			stored[id], lacking.Content = row, append(lacking.Content, row...)
			k.from.Expect(id)
		}
	}
	if len(stored) == 0 {
		return rows, nil
	}
	err = Chunks(ForRows(ctx, rows), k.from, &lacking, func(row Row, plain []byte) error {
		content, err := needs.Into(k.to).File(ctx, bytes.NewReader(plain))
		if err == nil {
			k.noteStored(stored[row.ID], content.Rows)
		}
		stored[row.ID] = content.Rows
		return err
	})
	for row := range slices.Chunk(rows, RowSize) {
		if again, ok := stored[RowAt(row, 0).ID]; ok {
			row = again
		}
		out = append(out, row...)
	}
	return out, err
}
