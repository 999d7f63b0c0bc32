package tablestore

import (
	"encoding/binary"
	"fmt"
	"slices"

	"holdfast/bucket/journal"
	"holdfast/bucket/table"
	"holdfast/erasure"
	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/store/logs"
)

const (
	manifestVersion = 1
	maxRuns         = 64
	maxFormer       = 64
)

// manifest is what a commit says about the table. One without an epoch is no state of it: it only claims its generation.
type manifest struct {
	V          uint64       `cbor:"v"`
	Generation uint64       `cbor:"generation"`
	Order      ident.Signed `cbor:"order,omitzero"` // above generation 1

	Epoch    uint64            `cbor:"epoch,omitempty"`
	Writer   [16]byte          `cbor:"writer,omitzero"` // drawn by each process
	Host     string            `cbor:"host,omitempty"`  // of that process, if it has a standby
	Keys     []byte            `cbor:"keys,omitempty"`  // stands for that process's access keys, if it has a standby
	Cuts     []cut             `cbor:"cuts,omitempty"`  // the latest that standbys have made in this lane
	Runs     []run             `cbor:"runs,omitempty"`
	Replay   journal.Position  `cbor:"replay,omitzero"` // the runs and the records from here to End give the table
	End      journal.Position  `cbor:"end,omitzero"`    // the start of the first open log
	Time     int64             `cbor:"time,omitempty"`  // no transaction before End is later
	Logs     []closedLog       `cbor:"logs,omitempty"`
	Seatings []journal.Seating `cbor:"seatings,omitempty"` // of the open logs; none after a shutdown
	Former   []ident.PublicKey `cbor:"former,omitempty"`   // nodes that were seated, and may have leftovers
	Branch   branch            `cbor:"branch,omitzero"`
	Peak     peak              `cbor:"peak,omitzero"`
	Notice   []byte            `cbor:"notice,omitempty"` // the value of the row NoticeKey
	Label    int64             `cbor:"label,omitempty"`  // the time that the state had in the vault from which it was carried
	Opens    int64             `cbor:"opens,omitempty"`  // the start of the month whose opening state it is

	Kept *kept `cbor:"kept,omitempty"` // only without an epoch
}

// cut is where a standby has ended the epoch of another machine.
type cut struct {
	Epoch uint64           `cbor:"epoch"`
	At    journal.Position `cbor:"at"`
}

// run has the rows that were changed after the run before it, up to a transaction. The first is the base.
type run struct {
	Upto   uint64 `cbor:"upto"`
	Weight int64  `cbor:"weight"`
	Chunks []byte `cbor:"chunks"`

	// These may be absent: a writer that does not know them drops them.
	Sorted bool   `cbor:"sorted,omitempty"` // its keys ascend, as those of a base always do
	Bounds []byte `cbor:"bounds,omitempty"` // a key between each two chunks
}

func (r run) chunks() ([]table.Chunk, error) {
	p := parser{rest: r.Chunks}
	chunks := p.chunks(len(r.Chunks))
	return chunks, p.err()
}

// closedLog says which segment a log has become.
type closedLog struct {
	Number  uint64    `cbor:"number"`
	Segment ident.CID `cbor:"segment"`
	K       uint8     `cbor:"k"`
	N       uint8     `cbor:"n"`
	Size    uint32    `cbor:"size"` // of each row, without the suffix
}

func (l closedLog) code() erasure.Code { return erasure.Code{K: int(l.K), N: int(l.N)} }

func (l closedLog) valid() bool { return l.code().Valid() && l.Size <= logs.MaxSize }

// logPrefix begins the keys of the rows that say which segment a log has become.
const logPrefix = "\x00l"

func logKey(number uint64) []byte { return binary.BigEndian.AppendUint64([]byte(logPrefix), number) }

func (l closedLog) row() table.Row {
	return table.Row{Key: logKey(l.Number), Value: append(binary.LittleEndian.AppendUint32([]byte{l.K, l.N}, l.Size), l.Segment.Bytes()...)}
}

func parseLogRow(r table.Row) (l closedLog, err error) {
	if len(r.Key) != len(logPrefix)+8 || len(r.Value) != 6+ident.CIDSize {
		return l, ErrMalformed
	}
	l = closedLog{Number: binary.BigEndian.Uint64(r.Key[len(logPrefix):]), K: r.Value[0], N: r.Value[1], Size: binary.LittleEndian.Uint32(r.Value[2:])}
	if l.Segment, err = ident.CIDFromBytes(r.Value[6:]); err != nil || !l.valid() {
		return l, ErrMalformed
	}
	return l, nil
}

// parseManifest reads the manifest of a lane's commit.
//
// SPEC: A generation above 1 counts only with the owner's order for that lane and generation.
func parseManifest(p []byte, lane ident.PublicKey, t Terms) (m manifest, err error) {
	if err := wire.DecodeVersion(p, manifestVersion, &m); err != nil {
		return m, fmt.Errorf("%w: %w", ErrMalformed, err)
	}
	if m.Generation != 1 {
		if o, err := logs.VerifyOrder(m.Order, t.Owner, t.Vault); err != nil || o.Device != lane || o.Generation != m.Generation {
			return m, fmt.Errorf("%w: %w", ErrMalformed, logs.ErrOrder)
		}
	}
	if m.Epoch > 0 && !m.valid() {
		return m, ErrMalformed
	}
	return m, nil
}

func (m manifest) valid() bool {
	upto := uint64(0)
	for _, r := range m.Runs {
		if _, err := r.chunks(); err != nil || r.Upto <= upto {
			return false
		}
		upto = r.Upto
	}
	return m.End.Log > 0 && m.End.Offset == 0 && m.Replay.Log > 0 && m.Replay.Log <= m.End.Log &&
		len(m.Runs) <= maxRuns && len(m.Seatings) <= 2 && len(m.Former) <= maxFormer &&
		!slices.ContainsFunc(m.Seatings, func(s journal.Seating) bool { return !s.Valid() }) &&
		!slices.ContainsFunc(m.Logs, func(l closedLog) bool { return !l.valid() })
}

// upto returns the number of the last transaction that runs cover.
func upto(runs []run) uint64 {
	if len(runs) == 0 {
		return 0
	}
	return runs[len(runs)-1].Upto
}

// unseat remembers the nodes of the present seatings that are not in the next ones, and names those.
func (m *manifest) unseat(next ...journal.Seating) {
	m.Former = slices.Clone(m.Former)
	for _, node := range seatedNodes(m.Seatings) {
		if !slices.Contains(m.Former, node) && !slices.Contains(seatedNodes(next), node) {
			m.Former = append(m.Former, node)
		}
	}
	m.Former, m.Seatings = m.Former[max(0, len(m.Former)-maxFormer):], next
}

func seatedNodes(seatings []journal.Seating) (nodes []ident.PublicKey) {
	for _, s := range seatings {
		for _, seat := range s.Seats {
			if !seat.Node.IsZero() {
				nodes = append(nodes, seat.Node)
			}
		}
	}
	return nodes
}
