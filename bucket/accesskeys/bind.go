package accesskeys

import (
	"crypto/pbkdf2"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"sync"

	"holdfast/s3key"
)

// This file holds which keys the records of a Book are about, and what they do to them.

// fingerprintRounds slows guesses of a secret by those who may read the vault.
const fingerprintRounds = 50_000

// fingerprints caches the fingerprint of each s3key.Key.
var fingerprints sync.Map

// SPEC: A record binds one ID with one secret.
func (k *Key) fingerprint() string {
	pair := s3key.Key{ID: k.ID, Secret: k.Secret}
	if known, found := fingerprints.Load(pair); found {
		return known.(string)
	}
	sum, _ := pbkdf2.Key(sha256.New, k.Secret, []byte("holdfast-key-fingerprint-1\n"+k.ID), fingerprintRounds, 16) // the lengths are valid
	text := hex.EncodeToString(sum)
	fingerprints.Store(pair, text)
	return text
}

// recordHead returns what the key's records of one kind begin with.
func (k *Key) recordHead(kind string) string { return k.ID + " " + k.fingerprint() + " " + kind + " " }

func (k *Key) records(kind string, details ...string) Book {
	records := make([]string, len(details))
	for i, detail := range details {
		records[i] = k.recordHead(kind) + detail
	}
	return NewBook(records...)
}

// removal returns a record that no earlier lift can name.
func (k *Key) removal() Book { return k.records(removedKind, rand.Text()) }

// RevocationsOf returns the revocations that the entries of keys have.
func RevocationsOf(keys ...Key) Book {
	var all []string
	for _, k := range keys {
		all = append(all, k.records(revokedKind, k.Revocations()...).records...)
	}
	return NewBook(all...)
}

// details returns what the records of one kind say about a key.
func (b Book) details(k Key, kind string) []string {
	if len(b.after(k.ID+" ")) == 0 { // most keys need no slow hash
		return nil
	}
	return b.after(k.recordHead(kind))
}

// openRemovals returns the tags of a key's removals that were not lifted.
//
// SPEC: A lift ends only the removal that it names, so no clock decides between them.
func (b Book) openRemovals(k Key) []string {
	lifted := b.details(k, liftedKind)
	return slices.DeleteFunc(b.details(k, removedKind), func(tag string) bool { return slices.Contains(lifted, tag) })
}

// Bind returns the keys of a set that were not removed, with all their revocations, and those that were.
func (b Book) Bind(s *Set) (working *Set, removed []Key) {
	var kept []Key
	for _, k := range s.keys {
		if len(b.openRemovals(k)) > 0 {
			removed = append(removed, k)
			continue
		}
		texts := append(k.Revocations(), b.details(k, revokedKind)...)
		k.revoked = nil // the map belongs to s
		for _, text := range texts {
			_ = k.decodeRevocation(text) // one that is invalid covers no key
		}
		kept = append(kept, k)
	}
	working, _ = NewSet(kept...) // a part of a valid set is valid
	return working, removed
}

// About returns the records that bind one of some keys. No one can make such a record without knowing that key's secret,
// or having seen another record about it.
func (b Book) About(keys ...Key) Book {
	var all []string
	for _, k := range keys {
		for _, kind := range []string{removedKind, liftedKind, revokedKind} {
			all = append(all, k.records(kind, b.details(k, kind)...).records...)
		}
	}
	return NewBook(all...)
}
