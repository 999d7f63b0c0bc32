package tablestore

import (
	"context"
	"crypto/cipher"
	"crypto/rand"
	"encoding/binary"
	"path/filepath"
	"sync/atomic"

	"github.com/zeebo/blake3"
	"golang.org/x/crypto/chacha20poly1305"

	"holdfast/bucket/journal"
	"holdfast/bucket/table"
	"holdfast/internal/system/ringfile"
	"holdfast/seal"
)

// This file holds how a gateway keeps the keys of records.
//
// SPEC: Each entry is encrypted and authenticated with its name, under a key that is derived from the vault's current identity.

const (
	keyFileContext = "holdfast 2026-12 payload keys of records in the cache v1"
	keyNonceSize   = chacha20poly1305.NonceSizeX
	keyEntrySize   = keyNonceSize + len(seal.PayloadKey{}) + chacha20poly1305.Overhead

	leastKeyFile = 64 << 20
	keyFileShare = 64   // a larger disk cache gets a key file of this fraction of its size
	unsavedKeys  = 1024 // records whose keys may wait for the disk
)

// keyName names an entry of the key file.
type keyName []byte

// recordName names the key that a record has had. The place may hold another record by now, so the chunk's ID decides.
func recordName(p table.Place) keyName {
	le := binary.LittleEndian
	return le.AppendUint32(le.AppendUint32(le.AppendUint64(nil, p.Log), p.Record), p.Sealed)
}

// provedName names a key under which the bytes at a chunk's offset are that chunk. That stays true whatever the place holds later.
func provedName(c table.Chunk) keyName {
	le := binary.LittleEndian
	return le.AppendUint32(le.AppendUint32(append(recordName(c.Place), c.ID[:]...), c.Offset), c.Size)
}

// keyFile is a cache of keys. A nil one, or the zero identity, keeps and finds nothing. It is safe for concurrent use.
type keyFile struct {
	ring    *ringfile.Cache
	last    atomic.Pointer[keyCipher]
	unsaved chan journal.Sealing
}

type keyCipher struct {
	cipher.AEAD
	of seal.Identity
}

// openKeyFile opens the file of a gateway, also if its disk cache is turned off. The Store works without one that fails.
func (s *Store) openKeyFile() {
	if s.cfg.CacheSize == 0 {
		return
	}
	ring, err := ringfile.OpenDense(filepath.Join(s.cfg.Dir, "keys.cache"), max(leastKeyFile, s.cfg.CacheSize/keyFileShare))
	if err != nil {
		s.log.Warn("the keys of records cannot be kept, so reads are slower", "error", err)
		return
	}
	s.keyFile = &keyFile{ring: ring, unsaved: make(chan journal.Sealing, unsavedKeys)}
}

func (f *keyFile) cipher(id seal.Identity) cipher.AEAD {
	if last := f.last.Load(); last != nil && last.of == id {
		return last
	}
	var key [chacha20poly1305.KeySize]byte
	seed := id.Seed()
	blake3.DeriveKey(keyFileContext, seed[:], key[:])
	aead, _ := chacha20poly1305.NewX(key[:]) // the key has the right length
	f.last.Store(&keyCipher{aead, id})
	return aead
}

func (f *keyFile) get(id seal.Identity, name keyName) (key seal.PayloadKey, found bool) {
	var entry [keyEntrySize]byte
	if f == nil || id.IsZero() || !f.ring.Get(name, entry[:]) {
		return key, false
	}
	_, err := f.cipher(id).Open(key[:0], entry[:keyNonceSize], entry[keyNonceSize:], name)
	return key, err == nil
}

func (f *keyFile) put(id seal.Identity, name keyName, key seal.PayloadKey) {
	if f == nil || id.IsZero() {
		return
	}
	nonce := make([]byte, keyNonceSize, keyEntrySize)
	_, _ = rand.Read(nonce) // it never fails
	f.ring.Put(name, f.cipher(id).Seal(nonce, nonce, key[:], name))
}

// putProved keeps the true key of a record that is sealed to id, and returns the chunks that it is proved for.
func (f *keyFile) putProved(id seal.Identity, record table.Place, key seal.PayloadKey, directory []seal.Row) (proved []table.Chunk) {
	f.put(id, recordName(record), key)
	for _, r := range directory {
		c := table.Chunk{ID: r.ID, Size: r.Plain, Place: record}
		c.Offset, c.Stored, c.Coding = r.Offset, r.Stored, r.Coding
		if r.Kind == seal.KindData && hasParts(c) {
			f.put(id, provedName(c), key)
			proved = append(proved, c)
		}
	}
	return proved
}

// noteSealing is told of each record that this process seals. No write waits for the disk of a cache.
func (f *keyFile) noteSealing(r journal.Sealing) {
	if f == nil || len(r.Content) == 0 {
		return
	}
	select {
	case f.unsaved <- r:
	default: // a reader unwraps the key
	}
}

func (c *content) keepSavingKeys(ctx context.Context) {
	for f := c.keyFile; f != nil && (ctx.Err() == nil || len(f.unsaved) > 0); {
		select {
		case <-ctx.Done():
		case r := <-f.unsaved:
			f.putProved(c.terms().identityOf(r.To), table.Place{Log: r.Log, Record: r.Offset, Sealed: r.Size}, r.Key, r.Content)
		}
	}
}

// identity returns the vault's current identity. It is zero if this device lacks it.
func (c *content) identity() seal.Identity {
	t := c.terms()
	return t.identityOf(t.Recipient)
}

func (t *Terms) identityOf(r seal.Recipient) seal.Identity {
	for _, id := range t.Identities {
		if id.Recipient() == r {
			return id
		}
	}
	return seal.Identity{}
}
