package s3

import (
	"errors"
	"net/http"
	"slices"
	"strings"

	"holdfast/bucket"
	"holdfast/bucket/accesskeys"
	"holdfast/bucket/checksum"
	"holdfast/bucket/table"
)

const (
	maxPolicy = 20 << 10 // as in S3
	noPolicy  = "NoSuchBucketPolicy"
)

// opening is one thing that a policy lets everyone do.
type opening struct {
	action accesskeys.Actions // Read, List, or 0 to learn only that the bucket exists
	prefix string
	exact  bool // the prefix is a whole key
}

func (o opening) meets(n need) bool {
	return n.action == 0 || n.action == o.action && (n.object == o.prefix || !o.exact && strings.HasPrefix(n.object, o.prefix))
}

// published reports whether the bucket's policy meets a need. A key gains from it only what it could read without signing.
func (c *call) published(b *bucket.Bucket, n need) (bool, error) {
	if !c.config.Anonymous || n.permission != bucket.MayRead || c.traits&(public|copies) == 0 {
		return false, nil
	}
	text, err := b.Document(bucket.Policy)
	if err != nil || text == nil {
		return false, err
	}
	openings, err := parsePolicy(text, b.Name)
	if err != nil { // the cause is for the log, and not for the client
		return false, errors.New("read the bucket's policy: " + err.Error())
	}
	if !slices.ContainsFunc(openings, func(o opening) bool { return o.meets(n) }) {
		return false, nil
	}
	block, err := blockOf(b)
	return err == nil && !block.RestrictPublicBuckets, err
}

func (c *call) putPolicy() error {
	if err := c.view(c.mayAdminister, nil); err != nil {
		return err
	}
	expected, err := checksum.Expect(c.signed.Header)
	if err != nil {
		return err
	}
	text, err := c.readBody(maxPolicy, expected)
	if err != nil {
		return err
	}
	if _, err := parsePolicy(text, c.bucket); err != nil {
		return err
	}
	return c.noContent(c.update(c.mayAdminister, func(_ table.Tx, e *bucket.Editor) error {
		block, err := blockOf(e.Bucket)
		if err != nil {
			return err
		}
		if block.BlockPublicPolicy {
			return refuse(http.StatusForbidden, "AccessDenied", "This bucket blocks public policies.")
		}
		e.SetDocument(bucket.Policy, text)
		return nil
	}))
}

// getPolicyStatus needs no look at the text, since only public policies are stored.
func (c *call) getPolicyStatus() error {
	if _, err := c.document(bucket.Policy, noPolicy); err != nil {
		return err
	}
	d := newDocument("PolicyStatus")
	d.flag("IsPublic", true)
	return c.reply(d)
}
