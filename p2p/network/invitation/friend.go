package invitation

import (
	"encoding/binary"
	"fmt"
	"math"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/p2p/friendrpc"
	"holdfast/p2p/reach"
)

// Friend is a line about a space at a friend's: see docs/spec/friend.md.
type Friend struct {
	Kind      Kind            // Keep, KeepRead, KeepAddress or KeepCall
	Key       ident.PublicKey // of the friend's machine
	Space     friendrpc.SpaceID
	Secret    friendrpc.Secret // only for Keep and KeepRead
	Expires   time.Time        // only for Keep; in whole minutes
	Endpoints []reach.Endpoint // the friend's, and for KeepCall the owner's
}

func (f Friend) hasSecret() bool { return f.Kind == Keep || f.Kind == KeepRead }

// head returns the contents before the endpoints.
func (f Friend) head() []byte {
	p := slices.Concat(f.Key[:], f.Space[:])
	if f.hasSecret() {
		p = append(p, f.Secret[:]...)
	}
	if f.Kind == Keep {
		p = binary.BigEndian.AppendUint32(p, uint32(min(max(f.Expires.Unix()/60, 0), math.MaxUint32)))
	}
	return p
}

// Line returns the line to send.
func (f Friend) Line() (string, error) {
	var fields [][]byte
	for _, at := range f.Endpoints {
		fields = append(fields, []byte(at.String()))
	}
	p, err := appendFields(f.head(), fields)
	if err != nil {
		return "", err
	}
	e := Envelope{f.Kind, p}
	if _, err := e.Friend(Keep, KeepRead, KeepAddress, KeepCall); err != nil {
		return "", fmt.Errorf("write line: it needs a kind, a key, a space and 1 to %d addresses", reach.MaxEndpoints)
	}
	return e.Line()
}

// Friend reads the contents of a line, which must be of one of the wanted kinds.
func (e Envelope) Friend(wanted ...Kind) (Friend, error) {
	if !slices.Contains(wanted, e.Kind) {
		return Friend{}, KindError{e.Kind}
	}
	f, p := Friend{Kind: e.Kind}, e.Contents
	if len(p) <= len(f.head()) {
		return Friend{}, ErrMistyped
	}
	p = p[copy(f.Key[:], p):]
	p = p[copy(f.Space[:], p):]
	if f.hasSecret() {
		p = p[copy(f.Secret[:], p):]
	}
	if f.Kind == Keep {
		f.Expires, p = time.Unix(int64(binary.BigEndian.Uint32(p))*60, 0).UTC(), p[4:]
	}
	fields, ok := split(p)
	isNamed := isKey(f.Key) && f.Space != friendrpc.SpaceID{}
	if !ok || !isNamed || len(fields) > reach.MaxEndpoints {
		return Friend{}, ErrMistyped
	}
	for _, field := range fields {
		if at, err := reach.ParseEndpoint(string(field)); err == nil { // a later program may know more forms
			f.Endpoints = append(f.Endpoints, at)
		}
	}
	if len(f.Endpoints) == 0 {
		return Friend{}, ErrVersion
	}
	return f, nil
}
