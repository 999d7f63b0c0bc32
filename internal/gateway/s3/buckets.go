package s3

import (
	"cmp"
	"errors"
	"net/http"
	"strings"

	"holdfast/internal/bucket"
	"holdfast/internal/bucket/table"
)

const (
	defaultRegion  = "us-east-1"
	maxRegion      = 64
	maxBucketsPage = 10000
)

func (c *call) listBuckets() error {
	after, err := c.resume("")
	left, sizeErr := number("max-buckets", c.query("max-buckets"), maxBucketsPage, maxBucketsPage)
	if err = cmp.Or(err, sizeErr); err != nil {
		return err
	}
	if left == 0 || after != "" && !bucket.ValidName(after) {
		return invalidArgument("max-buckets must not be 0, and the continuation token must be one that this gateway gave.")
	}
	prefix, next := c.query("prefix"), ""
	d := newDocument("ListAllMyBucketsResult")
	d.user("Owner", c.user())
	d.open("Buckets")
	err = c.config.Store.View(c.ctx(), func(v table.View) error {
		for b, err := range bucket.All(v, after) {
			if err != nil {
				return err
			}
			region := cmp.Or(b.Region, defaultRegion)
			if bucket.Internal(b.Name) || !c.member(b) || !strings.HasPrefix(b.Name, prefix) || region != cmp.Or(c.query("bucket-region"), region) {
				continue
			}
			if left == 0 {
				next = token(after)
				break
			}
			left, after = left-1, b.Name
			d.open("Bucket")
			d.add("Name", b.Name)
			d.time("CreationDate", b.Created)
			d.add("BucketRegion", region)
			d.close()
		}
		return nil
	})
	if err != nil {
		return err
	}
	d.close()
	d.optional("Prefix", prefix)
	d.optional("ContinuationToken", next)
	return c.reply(d)
}

type bucketConfiguration struct{ LocationConstraint string }

func (c *call) createBucket() error {
	ours := refuse(http.StatusConflict, "BucketAlreadyOwnedByYou", "The bucket exists, and this key may use it.")
	if !c.who.MayCreate(c.bucket) {
		// Some clients try to create the bucket before each upload, and go on after this answer.
		if c.view(c.maySee, nil) == nil {
			return ours
		}
		return denied()
	}
	s, err := c.newSettings()
	if err != nil {
		return err
	}
	err = c.transact(func(tx table.Tx) error {
		if !c.who.MayCreate(c.bucket) { // its rights may have changed
			return denied()
		}
		if _, err := bucket.Create(tx, c.bucket, s); !errors.Is(err, bucket.ErrExists) {
			return err
		}
		b, err := bucket.Open(tx, c.bucket)
		switch {
		case err != nil:
			return err
		case !c.member(b):
			return bucket.ErrExists
		case s.Region == "" && b.Locking == s.Locking && b.ACL.Equal(s.ACL):
			return nil // as in S3's default region, where the request may be repeated
		}
		return ours
	})
	if err == nil {
		c.set("Location", "/"+c.bucket)
	}
	return err
}

func (c *call) newSettings() (s bucket.Settings, err error) {
	var config bucketConfiguration
	if _, err := c.readOptionalXML("CreateBucketConfiguration", maxSettingsXML, &config); err != nil {
		return s, err
	}
	if s.Region = config.LocationConstraint; len(s.Region) > maxRegion || escapePath(s.Region) != s.Region {
		return s, refuse(http.StatusBadRequest, "InvalidLocationConstraint", "A region has at most %d letters, digits and hyphens.", maxRegion)
	}
	switch strings.ToLower(c.header("X-Amz-Bucket-Object-Lock-Enabled")) {
	case "true":
		s.Locking, s.Versioning = true, bucket.Versioned
	case "", "false":
	default:
		return s, invalidArgument("x-amz-bucket-object-lock-enabled must be true or false.")
	}
	if s.ACL, _, err = headerACL(c.signed.Header, c.user(), c.user()); err != nil {
		return s, err
	}
	return s, c.checkGrants(s.ACL, s)
}

func (c *call) deleteBucket() (err error) {
	for done := false; !done && err == nil; {
		err = c.update(c.mayAdminister, func(_ table.Tx, e *bucket.Editor) (err error) {
			done, err = e.Remove()
			return err
		})
	}
	return c.noContent(err)
}

func (c *call) headBucket() error {
	s, err := c.settings(c.maySee)
	if err == nil {
		c.set("X-Amz-Bucket-Region", cmp.Or(s.Region, defaultRegion))
	}
	return err
}

func (c *call) getLocation() error {
	s, err := c.settings(c.maySee)
	if err != nil {
		return err
	}
	d := newDocument("LocationConstraint")
	d.write(s.Region)
	return c.reply(d)
}
