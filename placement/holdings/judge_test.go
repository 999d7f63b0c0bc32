package holdings

import (
	"math/bits"
	"math/rand/v2"
	"slices"
	"testing"

	"holdfast/erasure"
	"holdfast/internal/dev/seeded"
	"holdfast/internal/ident"
	"holdfast/ledger/custody"
	"holdfast/placement"
)

// world is a drawn vault as plain tables. Its judge tries every loss, and uses nothing of the package.
type world struct {
	nodes  int    // each is an operator of its own; a set of them is a bit mask
	disks  []uint // the nodes that fail with each disk of the store
	room   []int64
	away   uint
	pieces []piece // segments, and then one open log if hasLog
	hasLog bool
}

type piece struct {
	holder []int // by row; -1 if it was never placed
	known  []Knowledge
}

const (
	k, n    = 2, 4
	rowSize = 10
)

func key(node int) ident.PublicKey { return ident.PublicKey{byte(node + 1)} }
func name(piece int) ident.CID     { return ident.SumDagCBOR([]byte{byte(piece)}) }

func draw(r *rand.Rand) world {
	w := world{nodes: n + r.IntN(3), disks: make([]uint, 1+r.IntN(4)), hasLog: r.IntN(3) == 0}
	for node := range w.nodes {
		if node == 0 || node < n && r.IntN(6) > 0 { // a seat, which may have added space on a second disk
			w.disks[r.IntN(len(w.disks))] |= 1 << node
			if r.IntN(10) == 0 {
				w.disks[r.IntN(len(w.disks))] |= 1 << node
			}
		}
		if w.room = append(w.room, 1000*int64(min(1, r.IntN(5)))); r.IntN(10) == 0 {
			w.away |= 1 << node
		}
	}
	w.disks = slices.DeleteFunc(w.disks, func(d uint) bool { return d == 0 })
	for range 2 + r.IntN(2) {
		p, faults := piece{holder: r.Perm(w.nodes)[:n], known: make([]Knowledge, n)}, r.IntN(5)*r.IntN(2)
		for range faults {
			p.known[r.IntN(n)] = []Knowledge{Remembered, Gone, Gone}[r.IntN(3)]
		}
		if r.IntN(5) == 0 {
			p.holder[0], p.known[0] = -1, Gone
		}
		for row, node := range p.holder {
			if node >= 0 && w.away>>node&1 == 1 {
				p.known[row] = Unknown
			}
		}
		w.pieces = append(w.pieces, p)
	}
	return w
}

func (w world) segments() []piece {
	if w.hasLog {
		return w.pieces[:len(w.pieces)-1]
	}
	return w.pieces
}

func (p piece) rows() (rows []Row) {
	for row, node := range p.holder {
		rows = append(rows, Row{Knowledge: p.known[row]})
		if node >= 0 {
			rows[row].Node, rows[row].Operator = key(node), key(node)
		}
	}
	return rows
}

func keys(nodes uint) (all []ident.PublicKey) {
	for ; nodes > 0; nodes &= nodes - 1 {
		all = append(all, key(bits.TrailingZeros(nodes)))
	}
	return all
}

// holdings tells the package what the world is like.
func (w world) holdings() *Holdings {
	m, rule := custody.New(), Rule{Away: 1, Operators: w.nodes}
	for i, d := range w.disks {
		rule.Disks = append(rule.Disks, Disk{i + 1, keys(d), bits.OnesCount(d)})
	}
	for node := range w.nodes {
		m.Holder(custody.Holder{Node: key(node), Operator: key(node)})
	}
	for i, p := range w.segments() {
		m.Add(custody.Segment{CID: name(i), Code: erasure.Code{K: k, N: n}, RowSize: rowSize, Held: p.holder})
	}
	h := New(m, rule)
	for node := range w.nodes {
		c := placement.Candidate{Node: key(node), Operator: key(node), Zone: key(node).String(), Space: w.room[node], Weight: placement.Full}
		if w.away>>node&1 == 1 {
			h.NoteHolder(node, Unknown)
			c.Weight = 0
		}
		h.Receivers = append(h.Receivers, c)
	}
	for i, p := range w.segments() {
		for row, known := range p.known {
			if known != Unknown {
				h.NoteShard(custody.Shard{Segment: name(i), Index: row}, known)
			}
		}
	}
	if w.hasLog {
		h.Logs = []Log{{k, w.pieces[len(w.pieces)-1].rows()}}
	}
	return h
}

// left counts the rows outside some nodes of which the knowledge is worst or better.
func (p piece) left(lost uint, worst Knowledge) (rows int) {
	for row, node := range p.holder {
		if node >= 0 && lost>>node&1 == 0 && p.known[row] <= worst {
			rows++
		}
	}
	return rows
}

func (w world) survives(lost uint) bool {
	return !slices.ContainsFunc(w.pieces, func(p piece) bool { return p.left(lost, Proved) < k })
}

// mayFail tries every set of some places.
func (w world) mayFail(places []uint, most int) int {
	for set := range uint(1 << len(places)) {
		var lost uint
		for i, nodes := range places {
			lost |= nodes * (set >> i & 1)
		}
		if !w.survives(lost) {
			most = min(most, bits.OnesCount(set)-1)
		}
	}
	return most
}

func (w world) margin() Margin {
	var store uint
	for _, d := range w.disks {
		store |= d
	}
	var others []uint
	for node := range w.nodes {
		if store>>node&1 == 0 {
			others = append(others, 1<<node)
		}
	}
	return Margin{w.mayFail(slices.Concat(w.disks, others), 2), w.mayFail(append(others, store), n), !w.survives(store)}
}

// wholeSurvives tries every holder for the row that has none.
func (w world) wholeSurvives(p piece, disk uint) bool {
	for node := range w.nodes {
		whole := piece{slices.Clone(p.holder), make([]Knowledge, n)}
		if p.holder[0] < 0 && !slices.Contains(p.holder, node) {
			whole.holder[0] = node
		}
		if whole.left(disk, Proved) >= k {
			return true
		}
	}
	return false
}

func (w world) exposed(pieces ...piece) (disks []int) {
	for i, d := range w.disks {
		if slices.ContainsFunc(pieces, func(p piece) bool { return p.left(0, Proved) >= k && p.left(d, Proved) < k && w.wholeSurvives(p, d) }) {
			disks = append(disks, i+1)
		}
	}
	return disks
}

// obstacle lets the real placement give out the missing rows.
func (w world) obstacle(receivers []placement.Candidate) (worst Obstacle) {
	for i, p := range w.segments() {
		var missing []int
		for row, known := range p.known {
			if known >= Unknown {
				missing = append(missing, row)
			}
		}
		placed := func(nodes []placement.Candidate) int {
			to := placement.Replace(name(i).Hash(), erasure.Code{K: k, N: n}, nodes, p.holder, missing)
			return len(slices.DeleteFunc(to, func(node int) bool { return node == placement.None }))
		}
		roomy := slices.Clone(receivers)
		for i := range roomy {
			roomy[i].Space = 1000
		}
		switch {
		case len(missing) > n-k:
			worst = NoSource
		case placed(receivers) < placed(roomy):
			worst = max(worst, NoRoom)
		case placed(receivers) < len(missing):
			worst = max(worst, NoReceiver)
		}
	}
	return worst
}

func eachWorld(t *testing.T, check func(*rand.Rand, world, *Holdings)) {
	r := rand.New(rand.NewPCG(seeded.Seed(t), 0))
	for range 3000 {
		w := draw(r)
		if check(r, w, w.holdings()); t.Failed() {
			t.Fatalf("in the world %+v", w)
		}
	}
}

func TestMarginAgreesWithTryingEveryLoss(t *testing.T) {
	eachWorld(t, func(r *rand.Rand, w world, h *Holdings) {
		lost := uint(1) << r.IntN(w.nodes)
		if got := h.After(keys(lost)...).Margin(n); got.Disks >= 0 != w.survives(lost) {
			t.Errorf("without nodes %b: %+v", lost, got)
		}
		if got, want := h.Margin(n), w.margin(); got != want {
			t.Errorf("margin %+v, not %+v", got, want)
		}
	})
}

// A backup and a status call the same data safe: it survives one operator, and each disk that the whole segment would.
func TestSafeAgreesWithTryingEveryDisk(t *testing.T) {
	exposed := 0
	eachWorld(t, func(_ *rand.Rand, w world, h *Holdings) {
		if got, want := h.Exposed(Remembered), w.exposed(w.pieces...); !slices.Equal(got, want) {
			t.Errorf("exposed to disks %v, not %v", got, want)
		}
		for _, p := range w.pieces {
			proved := p.left(0, Proved)
			safe := proved > k && len(w.exposed(p)) == 0
			if needed := h.Rule.Needed(erasure.Code{K: k, N: n}, p.rows()); proved >= needed != safe {
				t.Errorf("%+v needs %d rows, but safe is %v", p, needed, safe)
			}
			if proved > k && !safe {
				exposed++
			}
		}
	})
	if exposed == 0 {
		t.Error("no world has data that only the rule about disks finds unsafe")
	}
}

func TestRepairAgreesWithPlacement(t *testing.T) {
	seen := map[Obstacle]bool{}
	eachWorld(t, func(_ *rand.Rand, w world, h *Holdings) {
		got, want := h.Repair(), w.obstacle(h.Receivers)
		if seen[want] = true; got.Obstacle != want || want == NoRoom && len(got.Full) == 0 {
			t.Errorf("repair %+v, not obstacle %d", got, want)
		}
		for _, node := range got.Full {
			if w.room[node[0]-1] > 0 {
				t.Errorf("node %d has room", node[0]-1)
			}
		}
	})
	if len(seen) != 4 {
		t.Errorf("only the obstacles %v were drawn", seen)
	}
}

func TestLostDefeatsEveryCopy(t *testing.T) {
	eachWorld(t, func(r *rand.Rand, w world, h *Holdings) {
		var copies []Copy
		has := map[ident.CID][]Knowledge{}
		for i := range r.IntN(3) {
			for j := range w.segments() {
				has[name(j)] = append(has[name(j)], Remembered+Knowledge(r.IntN(3)))
			}
			copies = append(copies, Copy{Away: r.IntN(2) == 0, Has: func(id ident.CID, _ int) Knowledge { return has[id][i] }})
		}
		gone, lost, unsure := 0, 0, 0
		for j, p := range w.segments() {
			if p.left(0, Unknown) >= k {
				continue
			}
			switch gone++; {
			case slices.Contains(has[name(j)], Remembered):
			case slices.Contains(has[name(j)], Unknown):
				unsure++
			default:
				lost++
			}
		}
		got := h.Rescue(copies)
		if got.Lost != lost || got.Unsure != unsure || len(got.From) > 0 != (gone > lost) {
			t.Errorf("%+v, not %d of %d lost and %d unsure", got, lost, gone, unsure)
		}
		if len(got.From) == 2 && got.From[0].Away && !got.From[1].Away {
			t.Error("a copy that is away comes before one at hand")
		}
	})
}

func TestDeletionFreesWhatMayBeThere(t *testing.T) {
	eachWorld(t, func(_ *rand.Rand, w world, h *Holdings) {
		want := Deletion{1, k * rowSize, int64(w.pieces[0].left(0, Unknown)) * rowSize}
		if got := h.Without([]ident.CID{name(0), name(99)}); got != want {
			t.Errorf("%+v, not %+v", got, want)
		}
	})
}
