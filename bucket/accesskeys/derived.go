package accesskeys

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"strings"
	"time"

	"holdfast/s3key"
)

const (
	// maxAhead is how far the clock that issues a key may be ahead. A key from the future would escape revocations of its prefix.
	maxAhead = 15 * time.Minute
	// revocationGrace keeps an ended revocation for a gateway whose clock is behind.
	revocationGrace = 24 * time.Hour
)

// Why a derived key does not work.
var (
	ErrEnded   = errors.New("the derived key has ended")
	ErrEarly   = errors.New("the derived key has a time of issue in the future")
	ErrRevoked = errors.New("the derived key was revoked")
)

// Derived reports whether the key was computed from another one, whose Name it has.
func (k *Key) Derived() bool { return k.parent != nil }

// LocksFreely reports whether the key may set locks beyond a bucket's default where it may write.
func (k *Key) LocksFreely() bool { return !k.Derived() || !k.parent.NoDerivedLocks }

// derived returns the derived key with an ID, or nil if the ID is not that of one, or its parent is not in the set.
func (s *Set) derived(id string) (*Key, s3key.Limits) {
	parentID, l, err := s3key.Parse(id)
	parent, found := s.ByID(parentID)
	if err != nil || !found {
		return nil, l
	}
	made, err := s3key.Derive(s3key.Key{ID: parent.ID, Secret: parent.Secret}, l)
	if err != nil {
		return nil, l
	}
	right := Right{Actions: Actions(l.Rights), Bucket: l.Bucket, Prefix: l.Prefix}
	return &Key{ID: id, Secret: made.Secret, Name: parent.Name, Rights: []Right{right}, parent: parent}, l
}

// Signer returns the stored or derived key with an ID, or nil. A derived key that does not work now is
// returned with ErrEnded, ErrEarly or ErrRevoked.
func (s *Set) Signer(id string, now time.Time) (*Key, error) {
	if k, ok := s.ByID(id); ok || id == "" {
		return k, nil
	}
	k, l := s.derived(id)
	switch {
	case k == nil:
		return nil, nil
	case !now.Before(l.End):
		return k, ErrEnded
	case l.Issued.Sub(now) > maxAhead:
		return k, ErrEarly
	case k.parent.revoked.cover(id, l):
		return k, ErrRevoked
	}
	return k, nil
}

// Again returns the key that has signed a running request as this set has it, or nil if it was removed or revoked.
// A derived key that has ended since the request began still counts, for as long as its revocation would be kept.
func (s *Set) Again(signer *Key, began, now time.Time) *Key {
	k, err := s.Signer(signer.ID, now.Add(-min(now.Sub(began), revocationGrace)))
	if k == nil || err != nil || k.Secret != signer.Secret {
		return nil
	}
	return k
}

// revocations has the IDs of derived keys with their ends, and each BUCKET/PREFIX/ with the last time of issue that it covers.
type revocations map[string]time.Time

func isPrefix(target string) bool { return strings.Contains(target, "/") }

func (r revocations) cover(id string, l s3key.Limits) bool {
	place := l.Bucket + "/" + l.Prefix
	for i, c := range place {
		if c == '/' && !l.Issued.After(r[place[:i+1]]) {
			return true
		}
	}
	_, revoked := r[id]
	return revoked
}

// revoke never narrows an earlier revocation, even if the clock has gone back.
func (k *Key) revoke(target string, at time.Time) error {
	if isPrefix(target) {
		if _, _, err := s3key.Split(target); err != nil {
			return err
		}
	} else {
		parent, l, err := s3key.Parse(target)
		if err != nil {
			return err
		}
		if at = l.End; parent != k.ID {
			return fmt.Errorf("%w: %s belongs to the key %s, and not to %s", s3key.ErrInvalid, target, parent, k.Name)
		}
	}
	if k.revoked == nil {
		k.revoked = revocations{}
	}
	if !at.Before(k.revoked[target]) {
		k.revoked[target] = at
	}
	return nil
}

// dropEnded drops the revocations whose keys have all ended.
func (r revocations) dropEnded(now time.Time) {
	maps.DeleteFunc(r, func(target string, end time.Time) bool {
		if isPrefix(target) {
			end = end.Add(s3key.MaxLife)
		}
		return now.Sub(end) > revocationGrace
	})
}

// Revoke revokes keys that were derived from the key with a name or an ID. A target is the ID of one, or BUCKET/PREFIX/ for
// all at or below that prefix that were issued until the end of this second. It stores all targets or none, in the key's entry
// and then in the Book beside the file. It refuses with ErrNotFound, s3key.ErrInvalid or ErrFull.
func Revoke(ctx context.Context, path, parent string, now time.Time, targets ...string) error {
	var k *Key
	err := update(ctx, path, now, func(s *Set) (_ []Key, err error) {
		k, err = s.Find(parent)
		for i := 0; err == nil && i < len(targets); i++ {
			err = k.revoke(targets[i], now)
		}
		return s.All(), err
	})
	if err != nil {
		return err
	}
	return Remember(ctx, bookBeside(path), RevocationsOf(*k), now)
}
