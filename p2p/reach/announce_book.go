package reach

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"holdfast/internal/ident"
	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/linkguard"
	"holdfast/internal/system/owner"
	"holdfast/internal/typed"
	"holdfast/internal/wire"
)

const (
	ownPrefix   = "own-"
	heardPrefix = "heard-"
	fileLimit   = 4 << 10
	// maxHand is how many bytes of cards fit into a message beside its other fields.
	maxHand = 1800
)

// Role is one of a machine's parts in its pairings. It is safe in the name of a file.
type Role string

// Keeper is the role of the server that answers for all spaces of a machine.
const Keeper Role = "keeper"

// KeeperOf returns the role of keeping the space with an ID.
func KeeperOf(space string) Role { return Role("keeper-" + space) }

// OwnerOf returns the role of owning the copy with an ID.
func OwnerOf(id string) Role { return Role("owner-" + id) }

// Book holds a machine's own cards, and those that each peer has last sent. Its runs and its service share it,
// which is how an address that arrives through one pairing reaches the other. A file that cannot be read has no cards.
type Book struct{ dir string }

// OpenBook returns the book in holdfast's home. It touches no file.
func OpenBook(home string) Book { return Book{filepath.Join(home, "announced")} }

// Publish replaces the card of a role. The endpoints are not empty, and the farthest reaching comes first.
// Earlier ones that reach farther stay, since a router that has not answered once probably still forwards the port.
func (b Book) Publish(role Role, key ident.PrivateKey, endpoints []Endpoint) error {
	name := ownPrefix + string(role)
	earlier := endpointsOf(b.load(name), key.Public())
	farther := slices.DeleteFunc(earlier, func(at Endpoint) bool { return at.Scope() <= endpoints[0].Scope() })
	signed, err := sign(key, slices.Concat(farther[:min(len(farther), maxEndpoints/2)], endpoints))
	if err != nil {
		return err
	}
	return b.save(name, [][]byte{signed})
}

// Own returns as many of this machine's cards as fit into a message, beginning with that of a role and the Keeper's.
func (b Book) Own(first Role) (cards [][]byte) {
	size := 0
	for _, name := range append([]string{ownPrefix + string(first), ownPrefix + string(Keeper)}, b.names(ownPrefix)...) {
		for _, signed := range b.load(name) {
			isTaken := slices.ContainsFunc(cards, func(taken []byte) bool { return bytes.Equal(taken, signed) })
			if !isTaken && size+len(signed) <= maxHand {
				cards = append(cards, signed)
				size += len(signed)
			}
		}
	}
	return cards
}

// Hear replaces the cards that the peer of a role has sent, unless it has sent none. They are verified when they are used.
func (b Book) Hear(role Role, cards [][]byte) error {
	if len(cards) == 0 {
		return nil
	}
	return b.save(heardPrefix+string(role), cards)
}

// Forget removes the cards of a role that has ended.
func (b Book) Forget(role Role) error {
	for _, prefix := range []string{ownPrefix, heardPrefix} {
		if err := linkguard.Remove(filepath.Join(b.dir, prefix+string(role))); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}

// Beside returns the endpoints that a key has announced, as far as they may be dialled beside the typed ones.
// Each peer's card counts, so an old one that is sent again hides no newer one, and no clock is needed.
//
// SPEC: Only the write key and the friend's server key may announce an address.
func (b Book) Beside(given []Endpoint, signer ident.PublicKey) []Endpoint {
	var announced []Endpoint
	for _, name := range b.names(heardPrefix) {
		announced = append(announced, endpointsOf(b.load(name), signer)...)
	}
	return Beside(given, announced)
}

// endpointsOf returns those of the first card that a key has signed.
func endpointsOf(cards [][]byte, signer ident.PublicKey) []Endpoint {
	for _, signed := range cards {
		if endpoints := read(signed, signer); len(endpoints) > 0 {
			return endpoints
		}
	}
	return nil
}

func (b Book) names(prefix string) (names []string) {
	files, _ := os.ReadDir(b.dir) // most machines have no such folder
	for _, file := range files {
		if strings.HasPrefix(file.Name(), prefix) {
			names = append(names, file.Name())
		}
	}
	return names
}

func (b Book) load(name string) (cards [][]byte) {
	content, err := typed.ReadFile(filepath.Join(b.dir, name), fileLimit)
	if err != nil || wire.Decode(content, &cards) != nil {
		return nil
	}
	return cards
}

// save writes only a change.
func (b Book) save(name string, cards [][]byte) error {
	if slices.EqualFunc(b.load(name), cards, bytes.Equal) {
		return nil
	}
	content, err := wire.Encode(cards)
	if err != nil {
		return err
	}
	if err := owner.MkdirAll(b.dir, 0o700); err != nil {
		return err
	}
	return atomicfile.WriteOwned(filepath.Join(b.dir, name), content, 0o600)
}
