package s3

import (
	"holdfast/bucket"
	"holdfast/bucket/accesskeys"
	"holdfast/bucket/table"
)

// This file decides whether public ACLs count in a bucket, and tells the gateway what they add to its policy.

// ACLReach says what ACLs can open to everyone in a bucket, and the policy does not.
type ACLReach struct {
	ignored bool
	bucket  bucket.ACL
	policy  Publication
}

// ReachOfACLs reads the settings of a bucket that is served with Config.Anonymous.
func ReachOfACLs(b *bucket.Bucket) (ACLReach, error) {
	reach := ACLReach{ignored: b.IgnorePublic, bucket: b.ACL}
	policy, err := b.Document(bucket.Policy)
	if err != nil {
		return reach, err
	}
	block, err := b.Document(bucket.PublicAccess)
	if err != nil {
		return reach, err
	}
	reach.policy, err = PublicationOf(b.Name, policy, block)
	return reach, err
}

// IsEmpty reports whether Lists is false, and Opens is false for every object.
func (r ACLReach) IsEmpty() bool {
	if r.Lists() {
		return false
	}
	return r.ignored || r.policy.covers(opening{action: accesskeys.Read})
}

// Lists reports whether everyone can list the whole bucket, and only by its ACL.
func (r ACLReach) Lists() bool {
	return r.bucket.Allows("", bucket.MayRead, !r.ignored) && !r.policy.covers(opening{action: accesskeys.List})
}

// Opens reports whether everyone can read a version, and only by its ACL.
func (r ACLReach) Opens(o *bucket.Object) bool {
	if !o.Current() || !o.ACL.Allows("", bucket.MayRead, !r.ignored) {
		return false
	}
	return !r.policy.meets(need{action: accesskeys.Read, object: o.Key})
}

// CreateBucket makes a bucket for a client or a command. Rewinds, moves and copies do not call it, since their
// buckets are not new.
//
// SPEC: A new bucket has a public access block with `IgnorePublicAcls`.
func CreateBucket(tx table.Tx, name string, s bucket.Settings) (*bucket.Editor, error) {
	e, err := bucket.Create(tx, name, s)
	if err != nil {
		return nil, err
	}
	return e, setBlock(e, publicAccessBlock{IgnorePublicAcls: true})
}

// IgnorePublicACLs sets IgnorePublicAcls in a bucket's public access block, and keeps its other flags.
func IgnorePublicACLs(e *bucket.Editor) error {
	block, err := blockOf(e.Bucket)
	if err != nil {
		return err
	}
	block.IgnorePublicAcls = true
	return setBlock(e, block)
}

// AllowPublicACLs clears both flags about ACLs in a bucket's public access block, and keeps those about policies.
func AllowPublicACLs(e *bucket.Editor) error {
	block, err := blockOf(e.Bucket)
	if err != nil {
		return err
	}
	block.BlockPublicAcls = false
	block.IgnorePublicAcls = false
	return setBlock(e, block)
}

func setBlock(e *bucket.Editor, block publicAccessBlock) error {
	text, err := encodeXML(publicAccessRoot, block)
	if err != nil {
		return err
	}
	e.SetDocument(bucket.PublicAccess, text)
	s := e.Settings
	s.BlockPublic = block.BlockPublicAcls
	s.IgnorePublic = block.IgnorePublicAcls
	return e.Configure(s)
}
