package history

import (
	"crypto/subtle"
	"encoding/binary"
	"errors"
	"path/filepath"

	"github.com/zeebo/blake3"

	"holdfast/internal/ident"
	"holdfast/internal/system/linkguard"
	"holdfast/internal/wire"
	"holdfast/ledger"
	"holdfast/vault/index"
	"holdfast/vault/local"
)

// A summary is what this machine has verified of a vault's history, in one file of
// the cache, so that opening a vault costs what is new and not what there ever was.
// A key of this device's authenticates it: who can write to the cache can take it
// away, and not put another history in its place. Without it, or when it does not
// fit, everything is verified again from the entries.
type summary struct {
	V     int64             `cbor:"v"`
	Nodes []nodeSummary     `cbor:"nodes"` // that the placements count
	Lanes []laneSummary     `cbor:"lanes"`
	Gone  []ident.PublicKey `cbor:"gone"`
	Grant []ident.Signed    `cbor:"grants"`
	Chain int               `cbor:"chain"` // number of charters that were known
	Holds []holdSummary     `cbor:"holds,omitempty"`
}

// nodeSummary is a node that holds shards, by its certificate.
type nodeSummary struct {
	Node     ident.PublicKey `cbor:"node"`
	Operator ident.PublicKey `cbor:"operator"`
	Zone     string          `cbor:"zone"`
	Name     string          `cbor:"name,omitempty"`
	Serial   int64           `cbor:"serial"`
}

// laneSummary says how many bytes of rows a lane has behind the summary: rows of linkRow
// bytes, one for each entry from height 1 on, and then those of the segments that they
// introduce. They stand there as the machine's memory holds them: a vault may have a
// million, and nothing of it is copied.
type laneSummary struct {
	Lane     ident.PublicKey `cbor:"lane"`
	Links    int64           `cbor:"links"`
	Segments int64           `cbor:"segments"`
}

const (
	SummaryName    = "history"
	summaryVersion = 5
	summaryLimit   = 1 << 30
	summaryContext = "holdfast 2026-11 summary of a vault's history in the cache v1"

	// SummaryEvery is how many entries are verified again at most for want of a newer
	// summary.
	SummaryEvery = 8

	// Layout: file = tag (32) || length of the summary (4) || summary || rows of each lane
	tagSize    = 32
	lengthSize = 4

	// Layout: row = entry (32) || body (32) || source (16) || kind (1) || clock (8) || time (8) || segments (4)
	linkRow      = 32 + 32 + 16 + 1 + 8 + 8 + 4
	notRead      = ^uint32(0) // what the entry introduces is not known
	kindsInOrder = 7
)

var errSummary = errors.New("not a summary of this vault by this device")

func kinds() [kindsInOrder]ledger.Kind {
	return [...]ledger.Kind{ledger.KindSnapshot, ledger.KindEnrol, ledger.KindRevoke, ledger.KindCharter, ledger.KindRescue, ledger.KindHold, ledger.KindMandate}
}

// summaryTag authenticates a summary for one vault.
func summaryTag(device ident.PrivateKey, vault ident.CID, p []byte) []byte {
	seed := device.Seed()
	key := make([]byte, 32)
	blake3.DeriveKey(summaryContext, seed[:], key)
	h, err := blake3.NewKeyed(key)
	if err != nil {
		panic(err) // the key has the right length
	}
	h.Write(vault.Bytes())
	h.Write(p)
	return h.Sum(nil)
}

// summarize makes the file of a history under so many charters, with room for its tag.
func (h *History) summarize(charters int) ([]byte, error) {
	x := summary{V: summaryVersion, Chain: charters, Nodes: []nodeSummary{}, Gone: []ident.PublicKey{}, Grant: []ident.Signed{}, Lanes: []laneSummary{}}
	x.Holds = h.summarizeHolds()
	size := 0
	for lane, links := range h.Lanes {
		l := laneSummary{Lane: lane, Links: int64(len(links)) * linkRow}
		for _, link := range links {
			if in, known := h.Introduced.Entries[link.CID]; known {
				l.Segments += introducedHead + int64(len(in.Rows))
			}
		}
		size += int(l.Links + l.Segments)
		x.Lanes = append(x.Lanes, l)
	}
	for _, node := range h.Introduced.Nodes {
		of, _ := h.Holders.Get(node)
		x.Nodes = append(x.Nodes, nodeSummary{node, of.Operator, of.Zone, of.Name, of.Serial})
	}
	for key := range h.Revoked {
		x.Gone = append(x.Gone, key)
	}
	for _, g := range h.SignedGrants {
		x.Grant = append(x.Grant, g)
	}
	head, err := wire.Encode(x)
	if err != nil {
		return nil, err
	}
	p := make([]byte, tagSize, tagSize+lengthSize+len(head)+size)
	p = append(binary.LittleEndian.AppendUint32(p, uint32(len(head))), head...)
	for _, l := range x.Lanes {
		p = h.appendRows(p, h.Lanes[l.Lane])
	}
	return p, nil
}

// appendRows appends a lane's rows.
func (h *History) appendRows(p []byte, links []Link) []byte {
	var read []Introduced
	for i := range links {
		in, known := h.Introduced.Entries[links[i].CID]
		if p = appendLink(p, &links[i], in.Count, known); known {
			read = append(read, in)
		}
	}
	for _, in := range read {
		p = in.appendTo(p)
	}
	return p
}

func appendLink(p []byte, l *Link, segments int, known bool) []byte {
	id, body := l.CID.Hash(), l.Entry.Body.Hash()
	p = append(append(append(p, id[:]...), body[:]...), l.Entry.Source[:]...)
	all := kinds()
	kind := 0
	for all[kind] != l.Entry.Kind {
		kind++
	}
	p = append(p, byte(kind))
	p = binary.LittleEndian.AppendUint64(p, uint64(l.Entry.Clock))
	p = binary.LittleEndian.AppendUint64(p, uint64(ledger.Millis(l.Time)))
	n := notRead
	if known {
		n = uint32(segments)
	}
	return binary.LittleEndian.AppendUint32(p, n)
}

// recall makes a history of the file of a summary, whose rows it goes on using.
func recall(dir string, p []byte, chain ledger.Chain) (*History, error) {
	if len(p) < tagSize+lengthSize {
		return nil, errSummary
	}
	length, rest := int64(binary.LittleEndian.Uint32(p[tagSize:])), p[tagSize+lengthSize:]
	if length > int64(len(rest)) {
		return nil, errSummary
	}
	var x summary
	if err := wire.DecodeVersion(rest[:length], summaryVersion, &x); err != nil {
		return nil, err
	}
	if x.Chain != chain.Len() { // under which charter an entry stands is not in it
		return nil, errSummary
	}
	rest = rest[length:]
	ch := chain.First()
	h := New(dir)
	for _, n := range x.Nodes {
		h.Introduced.number(n.Node)
		h.Holders.Know(index.Holder(n))
	}
	if len(h.Introduced.Nodes) != len(x.Nodes) {
		return nil, errSummary
	}
	for _, l := range x.Lanes {
		if l.Links < 0 || l.Segments < 0 || l.Links > int64(len(rest)) || l.Segments > int64(len(rest))-l.Links {
			return nil, errSummary
		}
		end := l.Links + l.Segments
		if err := h.recallLane(l.Lane, rest[:l.Links], rest[l.Links:end], chain); err != nil {
			return nil, err
		}
		rest = rest[end:]
	}
	for _, g := range x.Grant {
		grant, err := ledger.VerifyGrant(g, ch.Owner, ch.ID())
		if err != nil {
			return nil, err
		}
		h.Enrol(grant, g)
	}
	for _, key := range x.Gone {
		h.Revoked[key] = true
	}
	return h, h.recallHolds(x.Holds)
}

func (h *History) recallLane(lane ident.PublicKey, rows, segments []byte, chain ledger.Chain) error {
	if len(rows)%linkRow != 0 {
		return errSummary
	}
	// The room for more spares the next entry a copy of all.
	links := make([]Link, len(rows)/linkRow, len(rows)/linkRow+SummaryEvery*8)
	entry := ledger.Entry{V: 1, Vault: chain.ID(), Lane: lane}
	starts := map[int64]bool{0: true} // heights above which another charter may be in force
	for _, ch := range chain.Since(chain.ID()) {
		starts[chain.Start(ch.CID(), lane).Height] = true
	}
	for i := range links {
		if starts[entry.Height] {
			entry.Charter = chain.Under(lane, entry.Height+1).CID()
		}
		entry.Height++
		l := &links[i]
		l.Entry = entry
		count, err := l.fill(rows[i*linkRow:][:linkRow])
		if err == nil && l.Entry.Kind == ledger.KindSnapshot && count != notRead {
			h.Introduced.Entries[l.CID], segments, err = takeIntroduced(segments, int(count), len(h.Introduced.Nodes))
		}
		if err != nil {
			return err
		}
		l.Entry, entry.Prev = l.Entry.Recalled(l.CID), l.CID
	}
	h.Lanes[lane] = links
	return nil
}

// fill sets what a link's row says, and returns its number of segments.
func (l *Link) fill(row []byte) (uint32, error) {
	if int(row[80]) >= kindsInOrder {
		return 0, errSummary
	}
	l.CID, l.Time = ident.NewCID(ident.DagCBOR, [32]byte(row[:32])), ledger.Time(int64(binary.LittleEndian.Uint64(row[89:])))
	e := &l.Entry
	e.Kind, e.Source, e.Body = kinds()[row[80]], [16]byte(row[64:80]), ident.NewCID(ident.DagCBOR, [32]byte(row[32:64]))
	e.Clock = int64(binary.LittleEndian.Uint64(row[81:]))
	return binary.LittleEndian.Uint32(row[97:]), nil
}

// Save writes the history to the cache, authenticated by a device's key.
func (h *History) Save(device ident.PrivateKey, chain ledger.Chain) error {
	p, err := h.summarize(chain.Len())
	if err != nil {
		return err
	}
	copy(p, summaryTag(device, chain.ID(), p[tagSize:]))
	if err := linkguard.MkdirAll(h.Dir, 0o700); err != nil {
		return err
	}
	local.WriteCache(filepath.Join(h.Dir, SummaryName), p)
	h.Unwritten = 0
	return nil
}

// Load reads what Save wrote. It fails for a file of another device, vault or number of charters.
func Load(dir string, device ident.PrivateKey, chain ledger.Chain) (*History, error) {
	p, err := local.ReadLimited(filepath.Join(dir, SummaryName), summaryLimit)
	if err != nil {
		return nil, err
	}
	if len(p) < tagSize || subtle.ConstantTimeCompare(p[:tagSize], summaryTag(device, chain.ID(), p[tagSize:])) != 1 {
		return nil, errSummary
	}
	return recall(dir, p, chain)
}
