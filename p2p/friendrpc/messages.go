package friendrpc

import (
	"bufio"
	"crypto/md5"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"strings"
	"time"
	"unicode"

	"holdfast/internal/wire"
)

const protocolVersion = 1

// hello is the first message on a channel. The answer has Right and Clock.
type hello struct {
	V      uint64 `cbor:"v"`
	Space  []byte `cbor:"space"`
	Secret []byte `cbor:"secret,omitempty"` // of a pairing line
}

type operation string

const (
	opState       operation = "state"
	opPut         operation = "put"
	opGet         operation = "get"
	opList        operation = "list"
	opLockedUntil operation = "locked"
	opLock        operation = "lock"
	opDelete      operation = "delete"
)

// request is the first message on a stream. Times are in seconds since 1970.
type request struct {
	Op     operation `cbor:"op"`
	Name   string    `cbor:"name,omitempty"` // a folder for opList
	ID     string    `cbor:"id,omitempty"`
	Offset int64     `cbor:"offset,omitempty"`
	Size   int64     `cbor:"size,omitempty"` // of the content that follows; for opGet the most to return
	Until  int64     `cbor:"until,omitempty"`
	After  []byte    `cbor:"after,omitempty"`

	Cards    [][]byte `cbor:"cards,omitempty"` // this and the next two are those of a Report
	Wants    int64    `cbor:"wants,omitempty"`
	Patience int64    `cbor:"patience,omitempty"`
}

// answer has the fields that its request asks for, or only Refusal.
type answer struct {
	Refusal  refusal  `cbor:"refusal,omitempty"`
	Right    Right    `cbor:"right,omitempty"`
	Clock    int64    `cbor:"clock,omitempty"`
	Offer    int64    `cbor:"offer,omitempty"`
	Used     int64    `cbor:"used,omitempty"`
	Limit    int64    `cbor:"limit,omitempty"`
	Cards    [][]byte `cbor:"cards,omitempty"`
	Until    int64    `cbor:"until,omitempty"` // the end of a lock, or of the notice
	Size     int64    `cbor:"size,omitempty"`  // of the content that follows
	Found    int64    `cbor:"found,omitempty"`
	Versions []listed `cbor:"versions,omitempty"`
	Next     []byte   `cbor:"next,omitempty"`
}

type listed struct {
	Name    string `cbor:"name"`
	ID      string `cbor:"id"`
	Size    int64  `cbor:"size"`
	Arrived int64  `cbor:"at"` // in milliseconds, since versions are told apart by their order
	MD5     []byte `cbor:"md5,omitempty"`
	Bad     bool   `cbor:"bad,omitempty"`
}

func listedOf(v Version) listed {
	l := listed{Name: v.Name, ID: v.ID, Size: v.Size, Bad: v.Bad, Arrived: min(max(v.Arrived.UnixMilli(), 0), maxTime*1000)}
	if v.MD5 != [md5.Size]byte{} {
		l.MD5 = v.MD5[:]
	}
	return l
}

func (l listed) version() Version {
	v := Version{Name: l.Name, ID: l.ID, Size: l.Size, Bad: l.Bad, Arrived: time.UnixMilli(l.Arrived).UTC()}
	copy(v.MD5[:], l.MD5)
	return v
}

func (l listed) isValid() bool {
	isNamed := isName(l.Name) && l.ID != "" && isID(l.ID)
	hasSum := len(l.MD5) == 0 || len(l.MD5) == md5.Size
	isInRange := areWithin(MaxObject, l.Size) && areWithin(maxTime*1000, l.Arrived)
	return isNamed && hasSum && isInRange
}

func (r request) needs() Right {
	if r.Op == opPut || r.Op == opLock || r.Op == opDelete || r.Op == opReport {
		return MayWrite
	}
	return MayRead
}

func (r request) check() error {
	numbersFit := areWithin(MaxObject, r.Offset, r.Size) && areWithin(maxTime, r.Until)
	if !numbersFit || !isID(r.ID) || len(r.After) > MaxCursor {
		return ErrRequest
	}
	named := isName(r.Name)
	switch r.Op {
	case opState:
		return nil
	case opList:
		folder, isFolder := strings.CutSuffix(r.Name, "/")
		named = r.Name == "" || isFolder && isName(folder)
	case opReport:
		return r.checkReport()
	case opPut, opGet:
	case opLockedUntil, opLock, opDelete:
		if r.ID == "" {
			return ErrRequest
		}
	default:
		return ErrRequest
	}
	if !named {
		return ErrName
	}
	return nil
}

func (a answer) isValid() bool {
	for _, l := range a.Versions {
		if !l.isValid() {
			return false
		}
	}
	numbersFit := areWithin(maxTime, a.Clock, a.Until) && areWithin(MaxObject, a.Size) && min(a.Offer, a.Used, a.Limit) >= 0
	return numbersFit && len(a.Versions) <= PageSize && len(a.Next) <= MaxCursor
}

// isName reports whether a text is a relative path that stays below its folder on every system.
func isName(name string) bool {
	isOdd := func(r rune) bool { return !unicode.IsPrint(r) || r == '\\' || r == ':' }
	isPath := name != "." && fs.ValidPath(name)
	return isPath && len(name) <= MaxName && !strings.ContainsFunc(name, isOdd)
}

// isID accepts the empty text too. An ID cannot lead out of a folder.
func isID(id string) bool {
	isOdd := func(r rune) bool { return r <= ' ' || r > '~' || strings.ContainsRune(`/\:`, r) }
	return len(id) <= MaxID && !strings.HasPrefix(id, ".") && !strings.ContainsFunc(id, isOdd)
}

func areWithin(most int64, all ...int64) bool {
	for _, n := range all {
		if n < 0 || n > most {
			return false
		}
	}
	return true
}

// seconds returns 0 for the zero time.
func seconds(t time.Time) int64 { return min(max(t.Unix(), 0), maxTime) }

func timeOf(seconds int64) time.Time {
	if seconds == 0 {
		return time.Time{}
	}
	return time.Unix(seconds, 0).UTC()
}

// readHello returns a refusal for a message that is not valid, and any other error as it is.
func readHello(r *bufio.Reader) (h hello, _ error) {
	p, err := wire.ReadFrame(r, maxMessage)
	if err != nil {
		return h, err
	}
	err = wire.DecodeVersion(p, protocolVersion, &h)
	secretFits := len(h.Secret) == 0 || len(h.Secret) == len(Secret{})
	switch {
	case errors.Is(err, wire.ErrVersion):
		return h, ErrVersion
	case err != nil, len(h.Space) != len(SpaceID{}), !secretFits:
		return h, ErrRequest
	}
	return h, nil
}

func readRequest(r *bufio.Reader) (q request, _ error) {
	p, err := wire.ReadFrame(r, maxMessage)
	if err != nil || wire.Decode(p, &q) != nil {
		return q, ErrRequest
	}
	return q, q.check()
}

// readAnswer returns a refusal as its error, and a failure of the reader as a LineError.
func readAnswer(r *bufio.Reader, limit int) (a answer, _ error) {
	p, err := wire.ReadFrame(r, limit)
	switch {
	case errors.Is(err, wire.ErrTooLong):
		return a, fmt.Errorf("%w: it is too long", ErrAnswer)
	case err != nil:
		return a, broken(err)
	case wire.Decode(p, &a) != nil || !a.isValid():
		return answer{}, ErrAnswer
	}
	return a, a.Refusal.err()
}

// exactly returns a reader that takes no byte beyond the frames that are read from it, so that a session can follow them.
func exactly(r io.Reader) *bufio.Reader { return bufio.NewReader(oneByte{r}) }

type oneByte struct{ io.Reader }

func (o oneByte) Read(p []byte) (int, error) { return o.Reader.Read(p[:min(len(p), 1)]) }
