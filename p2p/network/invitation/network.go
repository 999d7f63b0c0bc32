package invitation

import (
	"encoding/binary"
	"fmt"
	"math"
	"slices"
	"time"
	"unicode/utf8"

	ma "github.com/multiformats/go-multiaddr"

	"holdfast/internal/errkind"
	"holdfast/internal/ident"
)

// An inviter's refusals.
var (
	ErrUnknown = errkind.New(errkind.Outsider, "the inviter's node does not know this invitation, which may have been withdrawn: ask for a new one")
	ErrUsed    = errkind.New(errkind.Outsider, "the invitation has been used: ask for a new one")
	ErrExpired = errkind.New(errkind.Outsider, "the invitation has expired: ask for a new one")
	ErrOther   = errkind.New(errkind.Outsider, "the invitation is for another name or role")
	ErrInviter = errkind.New(errkind.Outsider, "the inviter has left the network or was removed: ask another operator for an invitation")
)

// MaxAddrs limits the addresses in a line.
const MaxAddrs = 8

// Secret is shown to the inviter's node only, which limits how fast it can be guessed.
type Secret [12]byte

// Hash is what the inviter keeps of a secret.
func (s Secret) Hash() ident.CID {
	return ident.SumRaw(append([]byte("holdfast invitation v1\x00"), s[:]...))
}

// Tag is the beginning of a network's ID. It tells networks of one name apart; the inviter's key
// is what authenticates the list.
type Tag [8]byte

// TagOf returns the tag of a network's ID.
func TagOf(id ident.CID) Tag {
	hash := id.Hash()
	return Tag(hash[:len(Tag{})])
}

// Network invites an operator or a merchant to a closed network.
type Network struct {
	Kind    Kind   // Operator or Merchant
	Name    string // of the invited
	Network string
	Tag     Tag
	Inviter ident.PublicKey // the node's key
	Secret  Secret
	Expires time.Time // in whole minutes
	Addrs   []string  // the inviter's multiaddrs, without its own /p2p/ part
}

const fixedSize = len(Tag{}) + len(ident.PublicKey{}) + len(Secret{}) + 4

// Line returns the line to send.
func (n Network) Line() (string, error) {
	p := slices.Concat(n.Tag[:], n.Inviter[:], n.Secret[:])
	p = binary.BigEndian.AppendUint32(p, uint32(min(max(n.Expires.Unix()/60, 0), math.MaxUint32)))
	fields := [][]byte{[]byte(n.Network), []byte(n.Name)}
	for _, addr := range n.Addrs {
		a, err := ma.NewMultiaddr(addr)
		if err != nil {
			return "", fmt.Errorf("write invitation: %w", err)
		}
		fields = append(fields, a.Bytes())
	}
	p, err := appendFields(p, fields)
	if err != nil {
		return "", err
	}
	e := Envelope{n.Kind, p}
	if _, err := e.Network(); err != nil {
		return "", fmt.Errorf("write invitation: it needs a kind, a key, two names and 1 to %d addresses", MaxAddrs)
	}
	return e.Line()
}

// Network reads the contents of an invitation to a network.
func (e Envelope) Network() (Network, error) {
	if e.Kind != Operator && e.Kind != Merchant {
		return Network{}, KindError{e.Kind}
	}
	if len(e.Contents) < fixedSize {
		return Network{}, ErrMistyped
	}
	n, p := Network{Kind: e.Kind}, e.Contents
	for _, field := range [][]byte{n.Tag[:], n.Inviter[:], n.Secret[:]} {
		p = p[copy(field, p):]
	}
	n.Expires = time.Unix(int64(binary.BigEndian.Uint32(p))*60, 0).UTC()
	fields, ok := split(p[4:])
	if !isKey(n.Inviter) || !ok || len(fields) < 3 || len(fields) > 2+MaxAddrs {
		return Network{}, ErrMistyped
	}
	if n.Network, n.Name = string(fields[0]), string(fields[1]); !utf8.ValidString(n.Network) || !utf8.ValidString(n.Name) {
		return Network{}, ErrMistyped
	}
	for _, f := range fields[2:] {
		if a, err := ma.NewMultiaddrBytes(f); err == nil { // a later program may know more protocols
			n.Addrs = append(n.Addrs, a.String())
		}
	}
	if len(n.Addrs) == 0 {
		return Network{}, ErrVersion
	}
	return n, nil
}

// appendFields is the reverse of split.
func appendFields(p []byte, fields [][]byte) ([]byte, error) {
	for _, f := range fields {
		if len(f) > math.MaxUint8 {
			return nil, fmt.Errorf("write invitation: a name or address has %d bytes", len(f))
		}
		p = append(append(p, byte(len(f))), f...)
	}
	return p, nil
}

// split cuts fields that each begin with their length, which is not 0.
func split(p []byte) (fields [][]byte, ok bool) {
	for len(p) > 0 {
		end := 1 + int(p[0])
		if end == 1 || end > len(p) {
			return nil, false
		}
		fields, p = append(fields, p[1:end]), p[end:]
	}
	return fields, true
}
