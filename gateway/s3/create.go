package s3

import (
	"bytes"
	"errors"
	"net/http"
	"strings"

	"holdfast/bucket"
	"holdfast/bucket/table"
)

type bucketConfiguration struct {
	LocationConstraint string
	Tags               tagSet
}

// newBucket is what a request to create a bucket asks for.
type newBucket struct {
	bucket.Settings
	documents map[bucket.Document][]byte
}

func alreadyOwned() error {
	return refuse(http.StatusConflict, "BucketAlreadyOwnedByYou", "The bucket exists, and this key may use it.")
}

func (c *call) createBucket() error {
	if !c.who.MayCreate(c.bucket) {
		// Some clients try to create the bucket before each upload, and go on after this answer.
		if c.view(c.maySee, nil) == nil {
			return alreadyOwned()
		}
		return denied()
	}
	asked, err := c.readNewBucket()
	if err != nil {
		return err
	}
	if err := c.transact(func(tx table.Tx) error { return c.create(tx, asked) }); err != nil {
		return err
	}
	c.set("Location", "/"+c.bucket)
	return nil
}

// create makes the bucket with its documents. A key that may create a bucket has the right admin in it, which they need.
func (c *call) create(tx table.Tx, asked newBucket) error {
	if !c.who.MayCreate(c.bucket) { // its rights may have changed
		return denied()
	}
	e, err := CreateBucket(tx, c.bucket, asked.Settings)
	if errors.Is(err, bucket.ErrExists) {
		return c.judgeRepeat(tx, asked)
	} else if err != nil {
		return err
	}
	for name, text := range asked.documents {
		e.SetDocument(name, text)
	}
	return nil
}

// judgeRepeat answers a request for a bucket that exists, and changes nothing. As in S3's default region,
// the request succeeds if the bucket has all that it asks for. Only the bucket's owner has an equal ACL.
func (c *call) judgeRepeat(v table.View, asked newBucket) error {
	b, err := bucket.Open(v, c.bucket)
	switch {
	case err != nil:
		return err
	case !c.member(b):
		return bucket.ErrExists
	case asked.Region != "" || b.Locking != asked.Locking || !b.ACL.Equal(asked.ACL):
		return alreadyOwned()
	}
	for name, text := range asked.documents {
		stored, err := b.Document(name)
		if err != nil {
			return err
		}
		// A bucket without ownership controls behaves as with the only ones that are accepted.
		if name != ownershipDocument && !bytes.Equal(stored, text) {
			return alreadyOwned()
		}
	}
	return nil
}

func (c *call) readNewBucket() (b newBucket, err error) {
	var config bucketConfiguration
	if _, err := c.readOptionalXML("CreateBucketConfiguration", maxSettingsXML, &config); err != nil {
		return b, err
	}
	if b.Settings, err = c.newSettings(config.LocationConstraint); err != nil {
		return b, err
	}
	b.documents = map[bucket.Document][]byte{}
	if c.header(ownershipHeader) == objectWriter {
		b.documents[ownershipDocument] = objectWriterControls()
	}
	if len(config.Tags.Tag) > 0 {
		b.documents[bucket.Tagging], err = encodeBucketTags(tagging{config.Tags})
	}
	return b, err
}

func (c *call) newSettings(region string) (s bucket.Settings, err error) {
	if s.Region = region; len(s.Region) > maxRegion || escapePath(s.Region) != s.Region {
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
