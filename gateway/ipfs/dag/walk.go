package dag

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/ipfs/go-cid"

	"holdfast/internal/system/memory"
)

const (
	lookAhead = 1024     // blocks that are asked for at once
	maxHeld   = 32 << 20 // bytes read ahead, above which blocks are asked for singly
	// maxEarly is the same for blocks that wait at higher levels. They must leave room for those that are due.
	maxEarly = 4 << 20
)

// The default limits, which are also the highest.
const (
	MaxBlocks = 5_000_000
	MaxDepth  = 1_000_000
)

// Limits bound one DAG. A zero field stands for its default.
type Limits struct {
	Blocks int // also the links that wait to be followed
	Depth  int // links below the root
}

func (l Limits) blocks() int { return cmp.Or(l.Blocks, MaxBlocks) }
func (l Limits) depth() int  { return cmp.Or(l.Depth, MaxDepth) }

// Walker visits blocks depth first, each before its links, and reads ahead. A block's Data is valid during its visit.
type Walker struct {
	Source Source
	Limits Limits
	// Seen has the blocks that are not visited again. If it is nil, a block is visited for each link to it.
	Seen Set
	// LinksOnly lets the visited blocks be Bare.
	LinksOnly bool
}

// step is a block that waits for its visit.
type step struct {
	cid   cid.Cid
	depth int
	part  *part // in a file
	block *Block
}

// key tells apart the visits of a block that lead to different links.
func (s step) key() string {
	if s.part == nil || s.part.Range == Whole() {
		return s.cid.KeyString()
	}
	return fmt.Sprint(s.cid.KeyString(), s.part.Range)
}

func stepsTo(cids []cid.Cid) []step {
	steps := make([]step, len(cids))
	for i, c := range cids {
		steps[i].cid = c
	}
	return steps
}

// Walk visits the DAGs of the roots. It ends with a MissingError at the first absent block.
func (w Walker) Walk(ctx context.Context, visit func(Block) error, roots ...cid.Cid) error {
	return w.run(ctx, stepsTo(roots), func(_ step, b Block) ([]step, error) {
		links, err := b.Links()
		if err != nil {
			return nil, err
		}
		return stepsTo(links), visit(b)
	})
}

// walk is one run of a Walker.
type walk struct {
	Walker
	visit  func(step, Block) ([]step, error)
	stack  []step
	visits int
	held   int // bytes of the blocks in the stack
}

// run visits the steps, and after each one those that its visit returns.
func (w Walker) run(ctx context.Context, stack []step, visit func(step, Block) ([]step, error)) error {
	slices.Reverse(stack)
	for k := (&walk{Walker: w, visit: visit, stack: stack}); len(k.stack) > 0; {
		if err := k.advance(ctx); err != nil {
			return err
		}
	}
	return nil
}

// advance takes at least one step off the stack.
func (w *walk) advance(ctx context.Context) error {
	if top := w.stack[len(w.stack)-1]; top.block == nil && !w.hasSeen(top) {
		before := w.visits
		if err := w.stream(ctx); err != nil || w.visits > before {
			return err
		}
		size, err := w.load(ctx, w.stack, w.held)
		if err != nil {
			return err
		}
		w.held += size
	}
	return w.visitTop(ctx)
}

func (w Walker) hasSeen(s step) bool { return w.Seen != nil && w.Seen.Has(s.key()) }

// visitTop takes the top step, which has its block unless it was seen.
func (w *walk) visitTop(ctx context.Context) error {
	top := len(w.stack) - 1
	s := w.stack[top]
	w.stack[top], w.stack = step{}, w.stack[:top]
	if s.block != nil {
		w.held -= len(s.block.Data)
	}
	if w.Seen != nil && !w.Seen.Add(s.key()) {
		return nil
	}
	w.visits++
	if err := cmp.Or(ctx.Err(), w.check(s, max(w.visits, top))); err != nil {
		return err
	}
	next, err := w.visit(s, *s.block)
	for _, n := range slices.Backward(next) {
		n.depth = s.depth + 1
		w.stack = append(w.stack, n)
	}
	return err
}

// stream visits the leaves at the top of the stack, if the Source offers them so.
func (w *walk) stream(ctx context.Context) error {
	streamer, can := w.Source.(Streamer)
	if !can || w.LinksOnly {
		return nil
	}
	return streamer.Stream(ctx, w.due, func(b Block) error {
		top := &w.stack[len(w.stack)-1]
		if top.cid != b.CID {
			return fmt.Errorf("%w: a block before %s has links, but is stored as one without", ErrInvalid, b.CID)
		}
		top.block, w.held = &b, w.held+len(b.Data)
		return w.visitTop(ctx)
	})
}

// due yields the steps that come next if none has links, as long as each needs its block from the Source.
func (w *walk) due(yield func(cid.Cid) bool) {
	asked := Set{}
	for _, s := range slices.Backward(w.stack[max(0, len(w.stack)-lookAhead):]) {
		isRepeated := w.Seen != nil && !asked.Add(s.key())
		if s.block != nil || isRepeated || w.hasSeen(s) || Inline(s.cid) || accept(s.cid) != nil || !yield(s.cid) {
			return
		}
	}
}

func (w Walker) check(s step, blocks int) error {
	switch {
	case s.block.Absent:
		return &MissingError{s.cid}
	case blocks > w.Limits.blocks():
		return fmt.Errorf("%w: the DAG has more than %d blocks", ErrLimit, w.Limits.blocks())
	case s.depth > w.Limits.depth():
		return fmt.Errorf("%w: the DAG is more than %d links deep", ErrLimit, w.Limits.depth())
	}
	return nil
}

// load gives the top step its block, and some of the following ones too. It returns their size.
func (w Walker) load(ctx context.Context, stack []step, held int) (size int, err error) {
	top := &stack[len(stack)-1]
	if err := accept(top.cid); err != nil {
		return 0, err
	}
	if Inline(top.cid) {
		b, err := Load(ctx, w.Source, top.cid)
		top.block = &b
		return len(b.Data), err
	}
	steps, cids := []*step{top}, []cid.Cid{top.cid}
	for i := len(stack) - 2; i >= max(0, len(stack)-lookAhead) && held < memory.Pick(4<<20, 8<<20, maxHeld); i-- {
		if stack[i].depth < top.depth && held >= maxEarly {
			break
		}
		if s := &stack[i]; s.block == nil && !Inline(s.cid) && !w.hasSeen(*s) {
			steps, cids = append(steps, s), append(cids, s.cid)
		}
	}
	blocks, err := w.Source.Get(ctx, cids, w.LinksOnly)
	for i, b := range blocks {
		steps[i].block = &b
		size += len(b.Data)
	}
	return size, err
}
