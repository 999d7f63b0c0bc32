package accesskeys

import (
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strings"

	"holdfast/internal/lazy"
)

// Why a key is refused or not found.
var (
	ErrInvalid  = errors.New("invalid")
	ErrExists   = errors.New("already in use")
	ErrNotFound = errors.New("no access key has that name or ID")
)

// Key is an access key.
type Key struct {
	ID, Secret string
	// Name is also the key's S3 user ID. A later key of the same name owns the same buckets.
	Name   string
	Rights []Right
	// CreateBuckets lets the key create buckets, and gives it all rights in those that it owns.
	CreateBuckets bool
	// NoDerivedLocks denies the keys that are derived from it any lock beyond a bucket's default.
	NoDerivedLocks bool

	revoked revocations // of the keys that were derived from it
	parent  *Key        // of a derived key
}

// Bucket is what rights depend on.
type Bucket struct {
	Name  string
	Owner string // the name of the key that created it
}

// Generate returns a key without rights. Its ID has 20 characters and its secret 40, like those of AWS,
// and neither needs quoting.
func Generate(name string) Key {
	return Key{Name: name, ID: "HF" + rand.Text()[:18], Secret: strings.ToLower(rand.Text()[:20] + rand.Text()[:20])}
}

// Allows reports whether the key may do all the actions to an object. For a listing, object is its prefix.
// For the bucket as a whole it is empty, which only a right without a prefix covers.
func (k *Key) Allows(a Actions, b Bucket, object string) bool {
	var granted Actions
	if k.owns(b) {
		granted = All
	}
	for _, r := range k.Rights {
		if r.inBucket(b.Name) && strings.HasPrefix(object, r.Prefix) {
			granted |= r.Actions
		}
	}
	// SPEC: A derived key may do only what both its limits and its parent's present rights allow.
	return a != 0 && granted&a == a && (!k.Derived() || k.parent.Allows(a, b, object))
}

// Sees reports whether the key has any right in a bucket.
func (k *Key) Sees(b Bucket) bool {
	if k.Derived() && !k.parent.Sees(b) {
		return false
	}
	return k.owns(b) || slices.ContainsFunc(k.Rights, func(r Right) bool { return r.inBucket(b.Name) })
}

// Reaches reports whether the key can have a right to any object below a prefix, whoever owns the bucket.
func (k *Key) Reaches(bucket, prefix string) bool {
	return k.CreateBuckets || slices.ContainsFunc(k.Rights, func(r Right) bool {
		return r.inBucket(bucket) && (strings.HasPrefix(prefix, r.Prefix) || strings.HasPrefix(r.Prefix, prefix))
	})
}

// MayCreate reports whether the key may create any bucket, or would administer this one.
func (k *Key) MayCreate(bucket string) bool {
	return k.CreateBuckets || k.Allows(Admin, Bucket{Name: bucket}, "")
}

// isSame reports whether two keys sign alike.
func (k *Key) isSame(other Key) bool { return k.ID == other.ID && k.Secret == other.Secret }

func (k *Key) owns(b Bucket) bool { return k.CreateBuckets && b.Owner == k.Name }

// Names stand in ACL headers, and IDs in credentials, so neither may have their separators.
var (
	keyName = lazy.Regexp(`^[\pL\pN][\pL\pM\pN._@$+-]*$`)
	keyID   = lazy.Regexp(`^[A-Za-z0-9._@+-]+$`)
)

const maxField = 128 // bytes of a name, an ID or a secret

// check never quotes the secret.
func (k *Key) check() error {
	switch {
	case len(k.Name) > maxField || !keyName().MatchString(k.Name):
		return fmt.Errorf("%w name %.60q: use up to %d letters, digits and . _ - @ + $, and begin with a letter or digit", ErrInvalid, k.Name, maxField)
	case len(k.ID) < 3 || len(k.ID) > maxField || !keyID().MatchString(k.ID):
		return fmt.Errorf("%w ID of the key %s: use 3 to %d ASCII letters, digits and . _ - @ +", ErrInvalid, k.Name, maxField)
	case len(k.Secret) < 8 || len(k.Secret) > maxField || !isText(k.Secret) || k.Secret != strings.TrimSpace(k.Secret):
		return fmt.Errorf("%w secret of the key %s: use 8 to %d characters on one line, with no space around them", ErrInvalid, k.Name, maxField)
	}
	for _, r := range k.Rights {
		if err := r.check(); err != nil {
			return fmt.Errorf("%w right %.100q of the key %s: %w", ErrInvalid, r, k.Name, err)
		}
	}
	return nil
}
