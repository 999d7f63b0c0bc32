package catalog

import (
	"crypto/rand"
	"encoding/binary"
	"maps"
	"path/filepath"

	"golang.org/x/crypto/chacha20poly1305"

	"holdfast/internal/ident"
	"holdfast/vault/local"
)

// To decrypt a snapshot's description and verify its signature takes a millisecond, and a list has thousands.
// So the cache keeps those that have passed, in a file for each lane, under a key that only this device has.
// An entry's CID fixes its description, so no record goes stale. A file that does not open is as good as none.

const (
	openedContext = "holdfast 2026-12 verified descriptions of snapshots in the cache v1"
	openedLimit   = 32 << 20 // of a file
	longestOpened = 16 << 10 // of one description
	openedEvery   = 32       // changes for which the file is written again
	manyToOpen    = 4        // descriptions for which a search reads the file
	openedHead    = ident.HashSize + 2
)

// opened is the verified descriptions of one lane. Nil has none and keeps none. It is for one goroutine.
type opened struct {
	path    string
	key     [32]byte
	encoded map[ident.CID][]byte // by entry
	size    int
	changes int
}

// loadOpened reads a lane's file. A check does without it.
func (cat *Catalog) loadOpened(lane ident.PublicKey) *opened {
	if cat.content == nil || cat.content.Listed != nil || cat.Home.Cache == "" || len(cat.Profile.Identities) == 0 {
		return nil
	}
	purpose := openedContext + lane.String()
	for _, id := range cat.Profile.Identities { // with other keys, other snapshots open
		purpose += id.Recipient().String()
	}
	return readOpened(filepath.Join(cat.History.Dir, "opened-"+lane.String()), cat.CacheKey(purpose))
}

func readOpened(path string, key [32]byte) *opened {
	const nonce = chacha20poly1305.NonceSizeX
	o := &opened{path: path, key: key, encoded: map[ident.CID][]byte{}}
	p, err := local.ReadLimited(path, openedLimit+nonce+chacha20poly1305.Overhead)
	if err != nil || len(p) < nonce {
		return o
	}
	aead, _ := chacha20poly1305.NewX(key[:]) // the key has the right length
	if p, err = aead.Open(p[nonce:nonce], p[:nonce], p[nonce:], nil); err != nil {
		return o
	}
	for o.size = len(p); len(p) >= openedHead; {
		end := min(len(p), openedHead+int(binary.LittleEndian.Uint16(p[ident.HashSize:])))
		o.encoded[ident.NewCID(ident.DagCBOR, [ident.HashSize]byte(p))], p = p[openedHead:end:end], p[end:]
	}
	return o
}

func (o *opened) get(entry ident.CID) ([]byte, bool) {
	if o == nil {
		return nil, false
	}
	p, ok := o.encoded[entry]
	return p, ok
}

// add takes a description that has been verified, if there is room.
func (o *opened) add(entry ident.CID, p []byte) {
	if o != nil && len(p) <= longestOpened && o.size+openedHead+len(p) <= openedLimit {
		o.encoded[entry], o.size, o.changes = p, o.size+openedHead+len(p), o.changes+1
	}
}

// save writes the file without the deleted snapshots, if enough has changed.
func (o *opened) save(deleted func(entry ident.CID) bool) {
	if o == nil {
		return
	}
	before := len(o.encoded)
	maps.DeleteFunc(o.encoded, func(entry ident.CID, _ []byte) bool { return deleted(entry) })
	if o.changes+before-len(o.encoded) < openedEvery {
		return
	}
	plain := make([]byte, 0, o.size)
	for entry, p := range o.encoded {
		hash := entry.Hash()
		plain = append(binary.LittleEndian.AppendUint16(append(plain, hash[:]...), uint16(len(p))), p...)
	}
	nonce := make([]byte, chacha20poly1305.NonceSizeX)
	rand.Read(nonce)                           // never fails: crypto/rand ends the program instead
	aead, _ := chacha20poly1305.NewX(o.key[:]) // the key has the right length
	local.WriteCache(o.path, aead.Seal(nonce, nonce, plain, nil))
}
