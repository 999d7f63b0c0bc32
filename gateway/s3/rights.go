package s3

import (
	"errors"

	"holdfast/bucket"
	"holdfast/bucket/accesskeys"
	"holdfast/bucket/table"
)

// need is what a request must have: a right of its key, or else a grant of an ACL.
type need struct {
	action     accesskeys.Actions // 0 to learn only that the bucket exists
	object     string             // a key, the prefix of a listing, or "" for the whole bucket
	permission bucket.Permission  // 0 if no grant can stand in for the right
}

func subject(b *bucket.Bucket) accesskeys.Bucket {
	return accesskeys.Bucket{Name: b.Name, Owner: b.ACL.Owner}
}

// entitled reports whether the key itself has a right.
func (c *call) entitled(b *bucket.Bucket, action accesskeys.Actions, object string) bool {
	return c.who != nil && c.who.Allows(action, subject(b), object)
}

// member reports whether the key has any right in the bucket.
func (c *call) member(b *bucket.Bucket) bool { return c.who != nil && c.who.Sees(subject(b)) }

// allows is the one decision of rights. A need is met by a right of the key, by a grant of the ACL, or by the bucket's policy.
// Old says that the request is about a version other than the current one. Anonymous requests and policies never
// reach those: an overwrite should end their reading, and version IDs can be guessed.
func (c *call) allows(b *bucket.Bucket, acl bucket.ACL, n need, old bool) (bool, error) {
	switch {
	case c.entitled(b, n.action, n.object):
		return true, nil
	// SPEC: Grants, policies and the ownership of objects give a derived key nothing, not even in a public bucket.
	case c.who != nil && c.who.Derived():
		return false, nil
	case c.granted(b, acl, n.permission) && (c.who != nil || !old):
		return true, nil
	case old:
		return false, nil
	}
	return c.published(b, n)
}

// granted reports whether an ACL gives a permission. A key with rights in the bucket is held to them: it gains
// nothing from having written an object, and from a group only what it could read without signing.
func (c *call) granted(b *bucket.Bucket, acl bucket.ACL, p bucket.Permission) bool {
	switch {
	// SPEC: On a device with the right `read`, no ACL or policy opens anything unless the gateway runs with `--anonymous`.
	case p == 0, c.config.IgnoreACLs:
		return false
	case c.isPublicBy(acl, p, !b.IgnorePublic):
		return true
	case c.who == nil:
		c.record.IgnoredACL = c.record.IgnoredACL || c.isPublicBy(acl, p, true)
		return false
	}
	if c.who.Name == acl.Owner && !c.guest(b) {
		return false
	}
	// SPEC: A grant to the bucket's owner adds nothing to that key's present rights.
	if c.who.Name == b.ACL.Owner {
		acl = acl.OfGroups()
	}
	member := c.member(b)
	return acl.Allows(c.who.Name, p, !b.IgnorePublic && !member)
}

// isPublicBy reports whether an ACL gives a permission to requests without a key, if groups count.
func (c *call) isPublicBy(acl bucket.ACL, p bucket.Permission, groups bool) bool {
	return c.config.Anonymous && p == bucket.MayRead && acl.Allows("", p, groups)
}

// guest reports whether the key is like another account in S3, which owns the objects that it writes: it has
// buckets of its own, and only a grant lets it write in this one. So taking its rights away leaves it nothing.
func (c *call) guest(b *bucket.Bucket) bool {
	return c.who.CreateBuckets && !c.member(b) && b.ACL.Allows(c.who.Name, bucket.MayWrite, !b.IgnorePublic)
}

// may judges a need by the bucket's ACL.
func (c *call) may(b *bucket.Bucket, n need) error {
	if allowed, err := c.allows(b, b.ACL, n, false); allowed || err != nil {
		return err
	}
	return denied()
}

// maySee admits to what every user of a bucket may know about it.
func (c *call) maySee(b *bucket.Bucket) error {
	if c.member(b) {
		return nil
	}
	return c.may(b, need{permission: bucket.MayRead})
}

func (c *call) mayAdminister(b *bucket.Bucket) error { return c.may(b, need{action: accesskeys.Admin}) }

func (c *call) mayWrite(b *bucket.Bucket) error {
	return c.may(b, need{accesskeys.Write, c.key, bucket.MayWrite})
}

// find returns a version, and judges a need by that version's ACL. Only a request that may list or read the
// key learns that there is no such object. For a delete marker it returns both the marker and an error.
func (c *call) find(b *bucket.Bucket, id bucket.VersionID, n need) (*bucket.Object, error) {
	o, err := b.Object(n.object, id)
	exists, acl, old := err == nil && !o.Marker, bucket.ACL{}, id != ""
	if exists {
		acl, old = o.ACL, !o.Latest()
	}
	switch allowed, err := c.allows(b, acl, n, old); {
	case err != nil:
		return nil, err
	case allowed && exists:
		return o, nil
	case !allowed && (exists || c.may(b, need{accesskeys.List, n.object, bucket.MayRead}) != nil):
		return nil, denied()
	}
	if err != nil {
		return nil, err
	}
	return o, markerError(id)
}

// judge decides what a request learns from opening a bucket. Only a key that could use or create it
// learns that it is missing.
func (c *call) judge(name string, b *bucket.Bucket, err error, ownerHeader string) error {
	cannotCreate := c.who != nil && !c.who.CreateBuckets
	if errors.Is(err, bucket.ErrNoBucket) && cannotCreate && !c.who.Sees(accesskeys.Bucket{Name: name}) {
		return denied()
	}
	if owner := c.header(ownerHeader); err == nil && owner != "" && owner != b.ACL.Owner {
		return denied()
	}
	return err
}

const expectedOwner = "X-Amz-Expected-Bucket-Owner"

func (c *call) open(v table.View) (*bucket.Bucket, error) {
	b, err := bucket.Open(v, c.bucket)
	return b, c.judge(c.bucket, b, err, expectedOwner)
}

// view calls read with the request's bucket, if check admits the request.
func (c *call) view(check, read func(*bucket.Bucket) error) error {
	return c.config.Store.View(c.ctx(), func(v table.View) error {
		b, err := c.open(v)
		if err == nil && check != nil {
			err = check(b)
		}
		if err != nil || read == nil {
			return err
		}
		return read(b)
	})
}

// settings returns the settings of the request's bucket, if check admits the request.
func (c *call) settings(check func(*bucket.Bucket) error) (s bucket.Settings, err error) {
	err = c.view(check, func(b *bucket.Bucket) error {
		s = b.Settings
		return nil
	})
	return s, err
}

// update changes the request's bucket, if check admits the request within the same transaction.
func (c *call) update(check func(*bucket.Bucket) error, change func(table.Tx, *bucket.Editor) error) error {
	return c.transact(func(tx table.Tx) error {
		e, err := bucket.Edit(tx, c.bucket)
		if err != nil {
			return c.judge(c.bucket, nil, err, expectedOwner)
		}
		if err = c.judge(c.bucket, e.Bucket, nil, expectedOwner); err == nil && check != nil {
			err = check(e.Bucket)
		}
		if err != nil {
			return err
		}
		return change(tx, e)
	})
}
