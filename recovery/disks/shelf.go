package disks

import (
	"context"
	"errors"
	"fmt"
	"os"
	"sync"
	"sync/atomic"

	"holdfast/erasure"
	"holdfast/internal/ident"
	"holdfast/store/disk"
	"holdfast/vault/object"
)

// ErrNoDescriptor says that no file of a segment has a readable header, and the ledger does not describe it.
var ErrNoDescriptor = errors.New("no piece of it is readable")

// Shelf is one vault's shards on all volumes. It is safe for concurrent use.
type Shelf struct {
	set       *Set
	vault     ident.CID
	described func(segment ident.CID) []byte
	// stopped is the error of the whole run's context. That of one read will not do: all reads of a segment wait
	// for the same search, and a context that has timed out does not show an interruption.
	stopped func() error
	budget  *Budget

	mu       sync.Mutex
	segments map[ident.CID]*segment
	nodes    []ident.PublicKey

	surveyed atomic.Pointer[map[ident.CID][]Copy] // the folder that a survey is in
	flipped  atomic.Int64                         // offset in its group of the last bit that was corrected
}

// maxSegments is how many segments' files are remembered.
const maxSegments = 64

// Shelf returns the shards of a vault. Described returns a segment's descriptor from another source
// than the shard files, or nil. Once ctx ends, nothing is mended any more, and searches under way stop.
func (s *Set) Shelf(ctx context.Context, vault ident.CID, described func(segment ident.CID) []byte) *Shelf {
	return &Shelf{set: s, vault: vault, described: described, stopped: ctx.Err}
}

// segment is what the volumes have of one segment.
type segment struct {
	erasure.Descriptor
	shelf *Shelf
	start int64          // of the payload in each file
	rows  [][]*shardFile // by row

	files  []Copy
	budget *Budget // nil if an entry describes it

	mu         sync.Mutex // held while groups are mended
	searched   [][]int64  // by row: the groups in which no flipped bit was found
	coder      *erasure.Coder
	mended     map[int64][][][]byte // by group and row: the results of likeliest
	mendedSize int
	decided    map[int64][][][]byte // by group; nil until one has several guesses
}

func (sh *Shelf) segment(cid ident.CID) (*segment, error) {
	sh.mu.Lock()
	seg := sh.segments[cid]
	sh.mu.Unlock()
	if seg != nil {
		return seg, nil
	}
	seg, err := sh.find(cid)
	if err != nil {
		if stop := sh.stopped(); stop != nil {
			return nil, stop
		}
		return nil, &object.ShortageError{Verdict: object.ErrLost, Where: fmt.Sprintf("segment %.8s", cid.Hex()), Causes: []error{err}}
	}
	sh.mu.Lock()
	defer sh.mu.Unlock()
	if sh.segments == nil || len(sh.segments) >= maxSegments {
		sh.segments = map[ident.CID]*segment{}
	}
	sh.segments[cid] = seg
	return seg, nil
}

func (sh *Shelf) find(cid ident.CID) (*segment, error) {
	if fetch := sh.set.cfg.Fetch; fetch != nil {
		fetch(cid)
	}
	var copies []Copy
	var budget *Budget
	encoded := sh.described(cid)
	if encoded == nil {
		copies, budget = sh.copies(cid, 0), sh.budget
		if encoded = sh.descriptorIn(cid, copies); encoded == nil {
			return nil, ErrNoDescriptor
		}
	}
	d, err := erasure.ParseDescriptor(encoded)
	if err != nil {
		return nil, err
	}
	if copies == nil {
		copies = sh.copies(cid, int(d.N))
	}
	seg := &segment{Descriptor: d, shelf: sh, start: disk.PayloadOffset(encoded), rows: make([][]*shardFile, d.N)}
	seg.files, seg.budget = copies, budget
	for _, c := range copies {
		if row := c.Key.Index; row < len(seg.rows) {
			seg.rows[row] = append(seg.rows[row], &shardFile{Copy: c, seg: seg})
		}
	}
	seg.addParity(cid)
	return seg, nil
}

// descriptorIn returns the descriptor from the first header that has it, or puts it together from
// damaged ones; nil if that fails.
func (sh *Shelf) descriptorIn(cid ident.CID, copies []Copy) []byte {
	var damaged [][]byte
	for _, c := range copies {
		p, err := disk.HeaderDescriptor(sh.set.head(c.Path))
		if err != nil {
			continue
		}
		if ident.SumDagCBOR(p) == cid {
			return p
		}
		damaged = append(damaged, p)
	}
	if p := sh.descriptorByParity(cid); p != nil {
		return p
	}
	sh.budget.count(1)
	defer sh.budget.count(-1)
	for p := range readings(damaged) {
		if sh.stopped() != nil || sh.budget.exhausted(copies) {
			break
		}
		if ident.SumDagCBOR(p) == cid || len(p) <= blockSize && unflip(p, cid) {
			return p
		}
	}
	return nil
}

// unflip corrects one wrong bit in a descriptor.
func unflip(p []byte, cid ident.CID) bool {
	for bit := range 8 * len(p) {
		if p[bit/8] ^= 1 << (bit % 8); ident.SumDagCBOR(p) == cid {
			return true
		}
		p[bit/8] ^= 1 << (bit % 8)
	}
	return false
}

// Locate is for object.ReaderConfig. Each row that has a file gets a node key that stands for nothing else.
func (sh *Shelf) Locate(cid ident.CID) (object.Location, error) {
	if d, isDistant := sh.distant(cid); isDistant {
		return object.Location{Descriptor: d, Nodes: sh.nodesOf(d, func(row int) bool { return row < int(d.K) }), ByRanges: true}, nil
	}
	seg, err := sh.segment(cid)
	if err != nil {
		return object.Location{}, err
	}
	return object.Location{Descriptor: seg.Descriptor, Nodes: sh.nodesOf(seg.Descriptor, func(row int) bool { return len(seg.rows[row]) > 0 })}, nil
}

func (sh *Shelf) nodesOf(d erasure.Descriptor, has func(row int) bool) []ident.PublicKey {
	nodes := make([]ident.PublicKey, d.N)
	sh.mu.Lock()
	defer sh.mu.Unlock()
	for row := range nodes {
		if row == len(sh.nodes) {
			sh.nodes = append(sh.nodes, ident.NewPrivateKey([ident.SeedSize]byte{byte(row)}).Public())
		}
		if has(row) {
			nodes[row] = sh.nodes[row]
		}
	}
	return nodes
}

// distant returns the descriptor of a segment that Config.Distant serves.
func (sh *Shelf) distant(cid ident.CID) (_ erasure.Descriptor, isDistant bool) {
	if from := sh.set.cfg.Distant; from == nil || !from.ByRanges(cid) {
		return erasure.Descriptor{}, false
	}
	d, err := erasure.ParseDescriptor(sh.described(cid))
	return d, err == nil
}

// Stock says which shards of a segment seem whole: they have a file of the right length that is not in
// quarantine and has shown no damage so far. It reads no payload.
type Stock struct {
	Needed int    // k
	Whole  []bool // by row
}

// Lacking returns how many more whole shards would make the segment readable for certain.
func (s Stock) Lacking() int {
	n := s.Needed
	for _, whole := range s.Whole {
		if whole {
			n--
		}
	}
	return max(0, n)
}

// Stock looks at the files of a segment.
func (sh *Shelf) Stock(cid ident.CID) (Stock, error) {
	seg, err := sh.segment(cid)
	if err != nil {
		return Stock{}, err
	}
	s, size := Stock{int(seg.K), make([]bool, seg.N)}, seg.fileSize()
	for row, files := range seg.rows {
		for _, f := range files {
			info, err := os.Stat(f.Path)
			if err == nil && info.Size() == size && !f.Quarantined && !sh.set.Damaged(f.Path, info) {
				s.Whole[row] = true
			}
		}
	}
	return s, nil
}
