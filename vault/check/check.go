package check

import (
	"context"
	"fmt"
	"slices"
	"strconv"

	"holdfast/bucket/roots"
	"holdfast/bucket/table"
	"holdfast/internal/ident"
	"holdfast/internal/steps"
	"holdfast/placement/holdings"
	"holdfast/vault"
	"holdfast/vault/buckets/bucketview"
	"holdfast/vault/catalog"
	"holdfast/vault/content"
	"holdfast/vault/datakind"
	"holdfast/vault/holders"
	"holdfast/vault/index"
	"holdfast/vault/object"
	"holdfast/vault/segments"
	"holdfast/vault/status"
)

// Health is what the nodes themselves say of all segments of a vault, now.
type Health struct {
	Segments  int
	Shards    int // that exist by the ledger
	Present   int // that their holders say, or have shown, to have
	Worst     int // shards of the segment that has fewest
	K, N      int // of that segment
	Margin    int // Worst - K: so many more shards of it may go; below 0: it is out of reach
	Operators int // so many more operators may be lost, whichever they are, and every byte stays; below 0: not now
	Unplaced  int // shards that nobody was ever given
	Lost      []string
	Bad       []BadShard
	IllCoded  []string // segments
	Read      int64    // bytes verified
	Entries   int
	Snapshots int
	Chunks    int64              // looked up, with places in segments that are there
	Missing   int64              // chunks that no segment is known to hold
	Broken    []string           // snapshots whose trees cannot be walked now, and why
	Closed    []catalog.Snapshot // that this machine cannot open: nothing is known of what they need
	False     []content.FalseClaims
	Buckets   int   // whose chunks were looked up
	BucketErr error // why not all of them could be checked

	Kinds        datakind.Report   // what was looked into
	Damaged      []datakind.Damage // the items that cannot be read whole, up to a million
	DamagedCount int64

	named   map[fileOfLane]int // indexes into Damaged
	short   bucketview.Short
	unread  map[ident.CID]error // short segments of which nothing can be read
	amiss   int                 // of the closed ones, those that no revoked device has made
	reading status.Reading
	sights  map[string][]status.Seen // see share
	proofs  *proofs                  // nil if no chunk is opened
	walk    *steps.Step              // counts what checkTrees has listed and looked up

	isIndexAway bool // a part of the index of the lane that is being walked is out of reach, and may come back
}

// BadShard is a shard that its holder does not have, or has in another form.
type BadShard struct {
	Segment ident.CID
	Index   int
	Node    ident.PublicKey
	Name    string // of its operator, as the charter has it
	Err     error
}

// Safe reports whether every byte can be read, nothing was rejected and nothing is closed.
// Whether the vault is safe is for its Verdict to say.
func (h Health) Safe() bool {
	return h.Margin >= 0 && len(h.Lost) == 0 && len(h.IllCoded) == 0 && h.Missing == 0 && len(h.Broken) == 0 && len(h.Closed) == 0 && len(h.False) == 0 && h.BucketErr == nil
}

// Searched returns the segments whose shards were found only by a search among the nodes.
func (h Health) Searched() []ident.CID { return h.reading.Searched }

// Options say how hard to look.
type Options struct {
	ReadData float64 // which part of every shard is read and verified: 0 to 1
	Trees    bool    // walk every snapshot and look up every chunk, and open ReadData of all chunks; needs read rights
	Progress func(done, total int)
	// IncompleteRoot reports whether a table lacks a block of an IPFS root. If it is nil, a damaged block counts against every root.
	IncompleteRoot func(context.Context, table.Reader, roots.Root) (bool, error)

	group, groups uint32 // see SetSubset
	bytes         int64
}

// maxListed bounds the lists in a Health.
const maxListed = 1000

func newHealth(s *vault.Session) Health {
	return Health{
		Worst: -1, reading: status.Reading{Began: s.Replica.Options.Now(), Shards: map[ident.CID][]status.Seen{}},
		Kinds: datakind.NewReport(), short: bucketview.Short{}, unread: map[ident.CID]error{}, named: map[fileOfLane]int{},
		sights: map[string][]status.Seen{}, walk: &steps.Step{},
	}
}

// Run asks the nodes, and not this machine's cache, about every segment of every
// lane. Sync has to be called before.
func Run(ctx context.Context, s *vault.Session, o Options) (Health, error) {
	h := newHealth(s)
	if err := s.Replica.CheckGrant(); err != nil {
		return h, fmt.Errorf("check: %w", err)
	}
	r := checkReader(ctx, s)
	defer r.Close()
	list, err := newChecklist(ctx, s, &h)
	if err != nil {
		return h, err
	}
	o.ReadData = o.fraction(list.bytes)
	if h.reading.Full = o.ReadData >= 1; h.reading.Full {
		h.reading.Audits = s.Holders.AskAudits(ctx)
	}
	if o.Trees && o.ReadData > 0 {
		h.proofs = newProofs(r, list)
	}
	if err := checkShards(ctx, s, r, list, o, &h); err != nil {
		return h, err
	}
	if !o.Trees {
		h.Kinds.Leave("their shards were checked, but only a device that may read can look into them", datakind.All()...)
		return h, nil
	}
	if err := checkContent(ctx, s, list, o, &h); err != nil {
		return h, err
	}
	if h.handleBuckets(nil); s.Catalog.HasBuckets() {
		h.Kinds.Leave("the buckets cannot be read", datakind.InBuckets()...)
		h.BucketErr = checkBuckets(ctx, s, o, &h)
	}
	return h, context.Cause(ctx)
}

// checkContent looks into what the segments hold, by an index that is made for it from the
// ledger.
func checkContent(ctx context.Context, s *vault.Session, list *checklist, o Options, h *Health) error {
	x := index.Temporary(s.Replica.IndexConfig())
	s.Content.Listed = &content.Listing{Index: x, Held: make(map[ident.CID]bool, list.count)}
	defer func() {
		s.Content.Listed, h.proofs = nil, nil
		x.Close()
	}()
	for row := range list.rows {
		s.Content.Listed.Held[row.Segment] = true
	}
	s.Content.Accused = &content.Accused{}
	defer func() {
		h.False = s.Content.Accused.List(s.Replica.History.DeviceName)
		s.Content.Accused = nil
	}()
	if err := checkTrees(ctx, s, h); err != nil || o.ReadData <= 0 {
		return err
	}
	return checkClaims(ctx, s, o, h)
}

// checkShards asks about all segments, and reads what was chosen.
func checkShards(ctx context.Context, s *vault.Session, r *object.Reader, list *checklist, o Options, h *Health) error {
	step, tell := steps.Begin(ctx, "check", "segment", int64(list.count)), o.Progress
	defer step.End()
	o.Progress = func(done, _ int) {
		if step.Set(int64(h.Segments + done)); tell != nil {
			tell(h.Segments+done, list.count)
		}
	}
	for segs, err := range list.batches(ctx) {
		if err == nil {
			err = checkSubset(ctx, s, r, segs, o, h)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// checkSegments asks about many segments at once.
func checkSegments(ctx context.Context, s *vault.Session, r *object.Reader, segs []index.Segment, o Options, h *Health) error {
	placed := make([]object.Placed, len(segs))
	for i, seg := range segs {
		l, err := content.Location(seg)
		if err != nil {
			return err
		}
		l.Others = s.Content.Others(seg.CID)
		placed[i] = object.Placed{Segment: seg.CID, Location: l, Look: h.proofs.look(seg)}
	}
	results, err := r.CheckSegments(ctx, placed, o.ReadData, func(n int) {
		if o.Progress != nil {
			o.Progress(n, len(segs))
		}
	})
	if err != nil {
		return err
	}
	for i, seg := range segs {
		judge(s, seg, results[i], h)
	}
	return nil
}

// judge takes one segment's result into the health of all.
func judge(s *vault.Session, seg index.Segment, c object.SegmentCheck, h *Health) {
	l, err := content.Location(seg)
	if err != nil {
		return
	}
	k, good := int(l.Descriptor.K), 0
	var proved []holdings.Row
	seen := make([]status.Seen, len(c.Shards))
	for _, sh := range c.Shards {
		h.Shards++
		h.Read += sh.Verified
		seen[sh.Index] = status.Seen{Node: sh.Node, Listed: sh.Claimed, Good: sh.Err == nil}
		switch {
		case sh.Err == nil:
			good++
			proved = append(proved, holdings.Row{Node: sh.Node, Operator: segments.OperatorOf(s.Replica, sh.Node)})
		case sh.Node.IsZero():
			h.Unplaced++
		case len(h.Bad) < maxListed:
			h.Bad = append(h.Bad, BadShard{seg.CID, sh.Index, sh.Node, holders.NodeName(s.Replica, sh.Node), sh.Err})
		}
	}
	h.reading.Shards[seg.CID] = h.share(seen)
	h.Segments++
	h.Present += good
	if c.IllCoded {
		h.IllCoded = append(h.IllCoded, seg.CID.String())
	}
	may := holdings.Withstands(proved, k)
	if c.Searched { // readable, but no margin rests on nodes that a liar may have named
		good, may = k, 0
		h.reading.Searched = append(h.reading.Searched, seg.CID)
	}
	if margin := good - k; h.Worst < 0 || margin < h.Margin {
		h.Worst, h.K, h.N, h.Margin = good, k, int(l.Descriptor.N), margin
	}
	if h.Segments == 1 || may < h.Operators {
		h.Operators = may
	}
	if good < k {
		h.short[seg.CID] = len(slices.DeleteFunc(slices.Clone(seen), func(s status.Seen) bool { return !s.Listed })) < k
	}
	if good < k && len(h.Lost) < maxListed {
		h.Lost = append(h.Lost, seg.CID.String())
	}
}

// mostSights bounds Health.sights. Among many nodes, hardly two segments have the same holders.
const mostSights = 1 << 12

// share returns an equal list that earlier segments have too, if there is one. Few nodes make few different lists.
func (h *Health) share(seen []status.Seen) []status.Seen {
	key := make([]byte, 0, 256)
	for _, shard := range seen {
		key = strconv.AppendBool(strconv.AppendBool(append(key, shard.Node[:]...), shard.Listed), shard.Good)
	}
	if earlier, known := h.sights[string(key)]; known {
		return earlier
	}
	if len(h.sights) < mostSights {
		h.sights[string(key)] = seen
	}
	return seen
}
