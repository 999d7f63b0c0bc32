package s3

import (
	"testing"

	"holdfast/bucket"
	"holdfast/bucket/accesskeys"
)

func TestAKeyThatLostItsRightsKeepsNoObject(t *testing.T) {
	c := &call{Handler: &Handler{}, who: &accesskeys.Key{Name: "app", CreateBuckets: true}}
	written, err := cannedACL("private", "app", "shop")
	if err != nil {
		t.Fatal(err)
	}
	b := &bucket.Bucket{Name: "photos", Settings: bucket.Settings{ACL: bucket.ACL{Owner: "shop"}}}
	for _, p := range []bucket.Permission{bucket.MayRead, bucket.MayWriteACL} {
		if c.granted(b, written, p) {
			t.Errorf("without a right or a grant in the bucket, the key has the permission %d", p)
		}
	}
	b.ACL.Grants = []bucket.Grant{{User: "app", Permission: bucket.MayWrite}}
	if !c.granted(b, written, bucket.MayRead) {
		t.Error("a key that may write by a grant cannot read its own object")
	}
}

func TestNoACLOpensAnythingAtATrustee(t *testing.T) {
	b := &bucket.Bucket{Name: "shops", Settings: bucket.Settings{ACL: bucket.ACL{Owner: "platform"}}}
	public, err := cannedACL("public-read", "platform", "platform")
	if err != nil {
		t.Fatal(err)
	}
	named := bucket.ACL{Owner: "platform", Grants: []bucket.Grant{{User: "other", Permission: bucket.MayRead}}}
	for _, acl := range []bucket.ACL{public, named} {
		for _, ignored := range []bool{false, true} {
			c := &call{Handler: &Handler{config: Config{IgnoreACLs: ignored}}, who: &accesskeys.Key{Name: "other"}}
			if c.granted(b, acl, bucket.MayRead) == ignored {
				t.Errorf("%+v has the wrong effect with IgnoreACLs %v", acl, ignored)
			}
		}
	}
}
