package s3

import (
	"net/http"
	"net/url"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"holdfast/bucket"
	"holdfast/bucket/accesskeys"
)

// Limits of tags, which are those of S3.
const (
	maxObjectTags = 10
	maxBucketTags = 50
	maxTagKey     = 128 // characters
	maxTagValue   = 256
)

type tagSet struct{ Tag []bucket.Tag }

type tagging struct{ TagSet tagSet }

// pairs returns the tags in the order of their keys.
func (t *tagging) pairs(limit int) ([]bucket.Pair, error) {
	invalid := func(format string, args ...any) error {
		return refuse(http.StatusBadRequest, "InvalidTag", format, args...)
	}
	fits := func(s string, limit int) bool {
		return utf8.ValidString(s) && utf8.RuneCountInString(s) <= limit && !strings.ContainsFunc(s, unicode.IsControl)
	}
	if len(t.TagSet.Tag) > limit {
		return nil, invalid("There may be %d tags.", limit)
	}
	slices.SortFunc(t.TagSet.Tag, func(a, b bucket.Tag) int { return strings.Compare(a.Key, b.Key) })
	var pairs []bucket.Pair
	for i, tag := range t.TagSet.Tag {
		if tag.Key == "" || !fits(tag.Key, maxTagKey) || !fits(tag.Value, maxTagValue) {
			return nil, invalid("A tag has a key of 1 to %d characters and a value of at most %d, without control characters.", maxTagKey, maxTagValue)
		}
		if i > 0 && pairs[i-1].Name == tag.Key {
			return nil, invalid("The tag %q is given twice.", tag.Key)
		}
		pairs = append(pairs, bucket.Pair{Name: tag.Key, Value: tag.Value})
	}
	return pairs, nil
}

func headerTags(text string) ([]bucket.Pair, error) {
	if text == "" {
		return nil, nil
	}
	query, err := url.ParseQuery(text)
	if err != nil {
		return nil, invalidArgument("x-amz-tagging must be written like the query of a URL.")
	}
	var t tagging
	for key, values := range query {
		for _, value := range values {
			t.TagSet.Tag = append(t.TagSet.Tag, bucket.Tag{Key: key, Value: value})
		}
	}
	return t.pairs(maxObjectTags)
}

func (c *call) getObjectTags() error {
	o, _, err := c.object(accesskeys.Read, bucket.FullControl)
	if err != nil {
		return err
	}
	d := newDocument("Tagging")
	d.open("TagSet")
	for _, tag := range o.Tags {
		d.open("Tag")
		d.add("Key", tag.Name)
		d.add("Value", tag.Value)
		d.close()
	}
	return c.reply(d)
}

func (c *call) putObjectTags() error {
	if _, _, err := c.object(accesskeys.Write, bucket.FullControl); err != nil {
		return err
	}
	var t tagging
	if err := c.readXML("Tagging", maxSettingsXML, &t); err != nil {
		return err
	}
	tags, err := t.pairs(maxObjectTags)
	if err != nil {
		return err
	}
	return c.setObjectTags(tags)
}

func (c *call) deleteObjectTags() error { return c.noContent(c.setObjectTags(nil)) }

func (c *call) setObjectTags(tags []bucket.Pair) error {
	return c.amend(accesskeys.Write, bucket.FullControl, func(_ *bucket.Bucket, a *bucket.Attributes) error {
		a.Tags = tags
		return nil
	})
}

func (c *call) putBucketTags() error {
	var t tagging
	if err := c.readSettings("Tagging", maxSettingsXML, &t); err != nil {
		return err
	}
	text, err := encodeBucketTags(t)
	if err != nil {
		return err
	}
	return c.noContent(c.setDocument(bucket.Tagging, text))
}

// encodeBucketTags checks the tags of a bucket. The same tags in any order give the same document.
func encodeBucketTags(t tagging) ([]byte, error) {
	if _, err := t.pairs(maxBucketTags); err != nil {
		return nil, err
	}
	return encodeXML("Tagging", t)
}
