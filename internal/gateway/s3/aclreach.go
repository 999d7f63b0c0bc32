package s3

import (
	"slices"

	"holdfast/internal/accesskeys"
	"holdfast/internal/bucket"
)

// This file tells the gateway what ACLs add to a bucket's policy for anonymous requests, and ends that.

// ACLReach says which objects of a bucket an ACL can open to everyone, and the policy does not.
type ACLReach struct {
	ignored bool
	policy  []opening
}

// ReachOfACLs reads the settings of a bucket that is served with Config.Anonymous.
func ReachOfACLs(b *bucket.Bucket) (ACLReach, error) {
	reach := ACLReach{ignored: b.IgnorePublic}
	text, err := b.Document(bucket.Policy)
	if err != nil || text == nil {
		return reach, err
	}
	block, err := blockOf(b)
	if err != nil || block.RestrictPublicBuckets {
		return reach, err
	}
	reach.policy, err = parsePolicy(text, b.Name)
	return reach, err
}

// IsEmpty reports whether Opens is false for every object.
func (r ACLReach) IsEmpty() bool {
	return r.ignored || slices.Contains(r.policy, opening{action: accesskeys.Read})
}

// Opens reports whether everyone can read a version, and only by its ACL.
func (r ACLReach) Opens(o *bucket.Object) bool {
	if !o.Current() || !o.ACL.Allows("", bucket.MayRead, !r.ignored) {
		return false
	}
	return !slices.ContainsFunc(r.policy, func(p opening) bool { return p.meets(need{action: accesskeys.Read, object: o.Key}) })
}

// IgnorePublicACLs sets IgnorePublicAcls in a bucket's public access block, and keeps its other flags.
func IgnorePublicACLs(e *bucket.Editor) error {
	block, err := blockOf(e.Bucket)
	if err != nil {
		return err
	}
	block.IgnorePublicAcls = true
	text, err := encodeXML(publicAccessRoot, block)
	if err != nil {
		return err
	}
	e.SetDocument(bucket.PublicAccess, text)
	s := e.Settings
	s.IgnorePublic = true
	return e.Configure(s)
}
