package invitation

import (
	"encoding/binary"
	"fmt"
	"math"
	"slices"
	"time"

	ma "github.com/multiformats/go-multiaddr"

	"holdfast/internal/ident"
)

// Meeting lets two people exchange letters through the mailboxes of some nodes: see docs/spec/mailbox.md.
type Meeting struct {
	Kind    Kind // Guardian or Recovery
	Secret  [16]byte
	Sender  ident.PublicKey // made for this line; it signs what the line's sender says
	Expires time.Time       // in whole minutes
	Network string
	Nodes   []Node
}

// Node is one whose mailbox a meeting uses.
type Node struct {
	Key  ident.PublicKey
	Addr string // a multiaddr, without the node's own /p2p/ part
}

const (
	keySize     = len(ident.PublicKey{})
	meetingSize = len(Meeting{}.Secret) + keySize + 4
)

// Line returns the line to send.
func (m Meeting) Line() (string, error) {
	p := binary.BigEndian.AppendUint32(slices.Concat(m.Secret[:], m.Sender[:]), uint32(min(max(m.Expires.Unix()/60, 0), math.MaxUint32)))
	fields := [][]byte{[]byte(m.Network)}
	for _, n := range m.Nodes {
		a, err := ma.NewMultiaddr(n.Addr)
		if err != nil {
			return "", fmt.Errorf("write invitation: %w", err)
		}
		fields = append(fields, slices.Concat(n.Key[:], a.Bytes()))
	}
	p, err := appendFields(p, fields)
	if err != nil {
		return "", err
	}
	e := Envelope{m.Kind, p}
	if _, err := e.Meeting(m.Kind); err != nil {
		return "", fmt.Errorf("write invitation: it needs a key, a network and 1 to %d nodes", MaxAddrs)
	}
	return e.Line()
}

// Meeting reads the contents of a line, which must be of the wanted kind.
func (e Envelope) Meeting(want Kind) (Meeting, error) {
	if e.Kind != want {
		return Meeting{}, KindError{e.Kind}
	}
	if len(e.Contents) < meetingSize {
		return Meeting{}, ErrMistyped
	}
	m, p := Meeting{Kind: e.Kind}, e.Contents
	p = p[copy(m.Secret[:], p):]
	p = p[copy(m.Sender[:], p):]
	m.Expires = time.Unix(int64(binary.BigEndian.Uint32(p))*60, 0).UTC()
	fields, ok := split(p[4:])
	if !ok || !isKey(m.Sender) || len(fields) < 2 || len(fields) > 1+MaxAddrs {
		return Meeting{}, ErrMistyped
	}
	m.Network = string(fields[0])
	for _, f := range fields[1:] {
		if len(f) <= keySize || !isKey(ident.PublicKey(f[:keySize])) {
			return Meeting{}, ErrMistyped
		}
		if a, err := ma.NewMultiaddrBytes(f[keySize:]); err == nil { // a later program may know more protocols
			m.Nodes = append(m.Nodes, Node{ident.PublicKey(f[:keySize]), a.String()})
		}
	}
	if len(m.Nodes) == 0 {
		return Meeting{}, ErrVersion
	}
	return m, nil
}

func isKey(k ident.PublicKey) bool {
	_, err := ident.PublicKeyFromBytes(k.Bytes())
	return err == nil
}
