package holdings

import (
	"slices"

	"holdfast/erasure"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/custody"
	"holdfast/store/seats"
)

// mostDisks is up to how many disks a Margin counts.
const mostDisks = 2

// Margin is how much may be lost while all proved data stays readable at the nodes. A count is -1 if some is not readable now.
type Margin struct {
	Disks        int  // whichever they are, counted up to 2
	Machines     int  // whichever they are
	NeedsMachine bool // data would be lost with the store's machine
}

// Margin counts no more than limit, which is the margin in operators after what relays take off.
func (h *Holdings) Margin(limit int) Margin {
	unproved, disks := h.Missing(Remembered), h.Rule.Disks
	besides := func(lost ...Disk) int { return min(limit, h.withstands(unproved, nodesOn(lost))) }
	now, withoutStore := besides(), besides(disks...)
	m := Margin{Disks: min(now, mostDisks), Machines: min(now, withoutStore+1), NeedsMachine: withoutStore < 0}
	for i, d := range disks {
		m.Disks = min(m.Disks, besides(d)+1)
		for _, second := range disks[:i] {
			if m.Disks == mostDisks && besides(d, second) < 0 {
				m.Disks = 1
			}
		}
	}
	return m
}

// withstands returns how many operators may fail besides some nodes; -1 if data would be lost with those.
func (h *Holdings) withstands(unproved *custody.Loss, nodes []ident.PublicKey) int {
	loss := unproved.Clone()
	for _, node := range nodes {
		loss.Node(node)
	}
	margin := h.custody.Withstands(loss)
	for _, l := range h.Logs {
		margin = min(margin, Withstands(without(l.Rows, nodes), l.K))
	}
	return margin
}

// Withstands returns how many operators may fail while k proved rows of one segment or log are left; -1 if fewer are proved.
func Withstands(rows []Row, k int) int { return ledger.Withstands(provedByOperator(rows), k) }

// Operators is Withstands for the weakest segment.
func (h *Holdings) Operators() int { return h.custody.Withstands(h.Missing(Remembered)) }

func nodesOn(disks []Disk) (nodes []ident.PublicKey) {
	for _, d := range disks {
		nodes = append(nodes, d.Nodes...)
	}
	return nodes
}

// Promise is what a store survives while it has every shard.
type Promise struct {
	DisksMayFail int  // whichever they are, counted up to 2
	Weakest      int  // the number of the disk with which most seats fail
	BackupsGoOn  bool // without any one disk
}

// Keeps reports whether the promise is no weaker than another.
func (p Promise) Keeps(before Promise) bool {
	return p.DisksMayFail >= before.DisksMayFail && (p.BackupsGoOn || !before.BackupsGoOn)
}

// PromiseOf weighs a layout as Margin weighs a vault that is whole. A seat that was handed over counts as another machine.
func PromiseOf(l seats.Layout) (p Promise) {
	m := custody.New()
	whole := custody.Segment{CID: ident.SumDagCBOR(nil), Code: erasure.Code{K: seats.Readable, N: seats.Count}, RowSize: 1}
	for number := 1; number <= seats.Count; number++ {
		whole.Held = append(whole.Held, m.Holder(custody.Holder{Node: seatKey(number), Operator: seatKey(number)}))
	}
	m.Add(whole)
	disks, most := disksOf(l), 0
	for _, d := range disks {
		if len(d.Nodes) > most {
			p.Weakest, most = d.Number, len(d.Nodes)
		}
	}
	p.DisksMayFail = New(m, Rule{Disks: disks}).Margin(seats.Count).Disks
	p.BackupsGoOn = seats.Count-most >= ledger.Quorum(seats.Count)
	return p
}

// seatKey stands for the key of a seat, which a layout does not know.
func seatKey(number int) ident.PublicKey { return ident.PublicKey{byte(number)} }

func disksOf(l seats.Layout) (disks []Disk) {
	for _, f := range l.Folders {
		at := slices.IndexFunc(disks, func(d Disk) bool { return d.Number == f.Disk })
		if at < 0 {
			at, disks = len(disks), append(disks, Disk{Number: f.Disk})
		}
		for _, seat := range l.Active() {
			usesFolder := seat.Folder == f.ID || seat.Number == f.VolumeOf
			if key := seatKey(seat.Number); usesFolder && !slices.Contains(disks[at].Nodes, key) {
				disks[at].Nodes = append(disks[at].Nodes, key)
			}
		}
	}
	return disks
}
