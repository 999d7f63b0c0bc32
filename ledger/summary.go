package ledger

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"slices"
	"sort"

	"holdfast/internal/ident"
)

// Fingerprint is the first half of a hash.
type Fingerprint [16]byte

// FingerprintOf shortens a CID. That of the undefined CID is zero.
func FingerprintOf(c ident.CID) Fingerprint {
	hash := c.Hash()
	return Fingerprint(hash[:len(Fingerprint{})])
}

// Summary is what a member says of a vault so that other nodes need not ask for more. It is not
// signed: a member that lies in it hides only what it could refuse to send.
type Summary struct {
	Charter  Fingerprint // in force at the member
	State    Fingerprint // differs whenever the member has anything else to send; only comparable with its own
	Owner    Fingerprint // of the head of the owner's lane; zero for none
	Attempt  int64       // of that head's certificate
	Released int64       // the member's number of its last release; 0 for none
}

const (
	// MaxSummaries is how many vaults one list describes. Nodes ask about the others one by one.
	MaxSummaries = 1 << 14
	// SummarySize is the length of one encoded summary.
	SummarySize = 3*fingerprintSize + 8 + 8

	fingerprintSize = len(Fingerprint{})
)

// Summaries is an encoded list of summaries, sorted by charter. The zero value is the empty list.
type Summaries struct{ rows string }

// NewSummaries encodes the first MaxSummaries of a list.
func NewSummaries(list []Summary) Summaries {
	list = slices.Clone(list[:min(len(list), MaxSummaries)])
	slices.SortFunc(list, func(a, b Summary) int { return bytes.Compare(a.Charter[:], b.Charter[:]) })
	list = slices.CompactFunc(list, func(a, b Summary) bool { return a.Charter == b.Charter })
	p := make([]byte, 0, len(list)*SummarySize)
	for _, s := range list {
		p = append(append(append(p, s.Charter[:]...), s.State[:]...), s.Owner[:]...)
		p = binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(p, uint64(s.Attempt)), uint64(s.Released))
	}
	return Summaries{string(p)}
}

// ParseSummaries accepts exactly what Bytes returns.
func ParseSummaries(p []byte) (Summaries, error) {
	if len(p) > MaxSummaries*SummarySize {
		return Summaries{}, fmt.Errorf("summaries: %w: %d bytes", ErrTooLarge, len(p))
	}
	if len(p)%SummarySize != 0 {
		return Summaries{}, invalid("summaries", "%d bytes", len(p))
	}
	l := Summaries{string(p)}
	for i := 1; i < l.Len(); i++ {
		if l.charter(i-1) >= l.charter(i) {
			return Summaries{}, invalid("summaries", "rule sets do not ascend")
		}
	}
	return l, nil
}

// Bytes returns the encoded list.
func (l Summaries) Bytes() []byte { return []byte(l.rows) }

// Len returns the number of summaries.
func (l Summaries) Len() int { return len(l.rows) / SummarySize }

// Fingerprint names the list.
func (l Summaries) Fingerprint() Fingerprint { return FingerprintOf(ident.SumRaw(l.Bytes())) }

// Find returns the summary of the vault in which a charter is in force.
func (l Summaries) Find(charter ident.CID) (Summary, bool) {
	name := FingerprintOf(charter)
	i, found := sort.Find(l.Len(), func(i int) int { return bytes.Compare(name[:], []byte(l.charter(i))) })
	if !found {
		return Summary{}, false
	}
	p := []byte(l.rows[i*SummarySize:][:SummarySize])
	numbers := p[3*fingerprintSize:]
	return Summary{
		Charter: name, State: Fingerprint(p[fingerprintSize:]), Owner: Fingerprint(p[2*fingerprintSize:]),
		Attempt: int64(binary.BigEndian.Uint64(numbers)), Released: int64(binary.BigEndian.Uint64(numbers[8:])),
	}, true
}

func (l Summaries) charter(i int) string { return l.rows[i*SummarySize:][:fingerprintSize] }

// Bookmark is a place in a member's own order of releases, or of amended cases. The tag identifies what
// stands there, so a bookmark of a database that was lost or restored since does not fit. The zero value
// fits no order.
type Bookmark struct {
	Number int64   `cbor:"number"`
	Tag    [8]byte `cbor:"tag"`
}

// Amendments are the cases for which a member has received the request or an opinion since a bookmark.
type Amendments struct {
	Cases [][]byte // encoded, without the member's verdict
	Gap   bool     // the member cannot tell them, and Cases is empty: all cases must be read
	Next  Bookmark // behind them
}

// Limits of Amendments.
const (
	MaxAmended      = 256
	MaxAmendedBytes = 512 << 10
)
