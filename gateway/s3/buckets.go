package s3

import (
	"cmp"
	"strings"

	"holdfast/bucket"
	"holdfast/bucket/table"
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
