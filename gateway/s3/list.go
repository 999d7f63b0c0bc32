package s3

import (
	"encoding/base64"
	"strconv"
	"unicode/utf8"

	"holdfast/bucket"
	"holdfast/bucket/accesskeys"
)

const maxPage = 1000

// number reads a parameter that is at most limit, and is otherwise if it is left out.
func number(name, text string, otherwise, limit int) (int, error) {
	if text == "" {
		return otherwise, nil
	}
	n, err := strconv.ParseUint(text, 10, 31)
	if err != nil {
		return 0, invalidArgument("%s must be a number from 0 to 2147483647.", name)
	}
	return min(int(n), limit), nil
}

// listing is the response to any request that lists a bucket.
type listing struct {
	*document
	encoded bool
}

func (l listing) key(name, value string) {
	if l.encoded {
		value = escapePath(value)
	}
	l.add(name, value)
}

// list reads a page, and writes what all listings have. Q says where it begins, and size is the name of the
// parameter that limits it.
func list[T any](c *call, root, size string, q bucket.Query, read func(*bucket.Bucket, bucket.Query) (bucket.Page[T], error)) (l listing, p bucket.Page[T], err error) {
	q.Prefix, q.Delimiter = c.query("prefix"), c.query("delimiter")
	if q.Max, err = number(size, c.query(size), maxPage, maxPage); err != nil {
		return l, p, err
	}
	encoding := c.query("encoding-type")
	switch {
	case encoding != "" && encoding != "url":
		return l, p, invalidArgument("encoding-type must be url.")
	case len(q.Prefix) > bucket.MaxKey || len(q.After) > 2*bucket.MaxKey || !utf8.ValidString(q.Prefix) || !utf8.ValidString(q.Delimiter):
		return l, p, invalidArgument("A prefix, delimiter or marker must be UTF-8, and no longer than a key.")
	}
	if err := c.reserve(c.memory.send, int64(q.Max)*listingCost/maxPage, 0); err != nil {
		return l, p, err
	}
	admit := func(b *bucket.Bucket) error { return c.may(b, need{accesskeys.List, q.Prefix, bucket.MayRead}) }
	if err := c.view(admit, func(b *bucket.Bucket) (err error) { p, err = read(b, q); return err }); err != nil {
		return l, p, err
	}
	l = listing{newDocument(root), encoding != ""}
	l.text = append(make([]byte, 0, 1024+400*len(p.Items)), l.text...)
	l.key("Prefix", q.Prefix)
	if q.Delimiter != "" {
		l.key("Delimiter", q.Delimiter)
	}
	l.optional("EncodingType", encoding)
	l.flag("IsTruncated", p.Truncated)
	return l, p, nil
}

func (c *call) replyListing(l listing, prefixes []string) error {
	for _, prefix := range prefixes {
		l.open("CommonPrefixes")
		l.key("Prefix", prefix)
		l.close()
	}
	return c.reply(l.document)
}

// object writes the fields of an object or a delete marker.
func (l listing) object(o *bucket.Object, withOwner bool) {
	l.key("Key", o.Key)
	l.time("LastModified", o.Modified)
	if !o.Marker {
		l.etag(o.ETag)
		l.optional("ChecksumAlgorithm", o.Checksum.Kind.String())
		l.optional("ChecksumType", o.Checksum.Type().String())
		l.number("Size", o.Size)
		l.add("StorageClass", storageClass(o.Attributes))
	}
	if withOwner {
		l.user("Owner", o.ACL.Owner)
	}
}

func (c *call) replyObjects(l listing, p bucket.Page[*bucket.Object], withOwner bool) error {
	l.add("Name", c.bucket)
	l.count("MaxKeys", p.Next.Max)
	for _, o := range p.Items {
		l.open("Contents")
		l.object(o, withOwner && c.who != nil)
		l.close()
	}
	return c.replyListing(l, p.Prefixes)
}

func (c *call) listObjects() error {
	l, p, err := list(c, "ListBucketResult", "max-keys", bucket.Query{After: c.query("marker")}, (*bucket.Bucket).List)
	if err != nil {
		return err
	}
	l.key("Marker", c.query("marker"))
	if p.Truncated {
		l.key("NextMarker", p.Next.After)
	}
	return c.replyObjects(l, p, true)
}

// resume returns what the continuation token says, or otherwise if there is none.
func (c *call) resume(otherwise string) (string, error) {
	after, err := base64.RawURLEncoding.DecodeString(c.query("continuation-token"))
	if err != nil {
		return "", invalidArgument("The continuation token is not valid.")
	}
	if len(after) == 0 {
		return otherwise, nil
	}
	return string(after), nil
}

func token(after string) string { return base64.RawURLEncoding.EncodeToString([]byte(after)) }

func (c *call) listObjectsV2() error {
	if c.query("list-type") != "2" {
		return invalidArgument("list-type must be 2.")
	}
	start := c.query("start-after")
	after, err := c.resume(start)
	if err != nil {
		return err
	}
	l, p, err := list(c, "ListBucketResult", "max-keys", bucket.Query{After: after}, (*bucket.Bucket).List)
	if err != nil {
		return err
	}
	if start != "" {
		l.key("StartAfter", start)
	}
	if c.signed.Query.Has("continuation-token") {
		l.add("ContinuationToken", c.query("continuation-token"))
	}
	if p.Truncated {
		l.add("NextContinuationToken", token(p.Next.After))
	}
	l.count("KeyCount", len(p.Items)+len(p.Prefixes))
	return c.replyObjects(l, p, c.query("fetch-owner") == "true")
}

// markers writes where a listing of versions or uploads began, and where it goes on.
func (l listing) markers(idName string, q, next bucket.Query, truncated bool) {
	l.key("KeyMarker", q.After)
	l.add(idName, q.AfterID)
	if truncated {
		l.key("NextKeyMarker", next.After)
		l.optional("Next"+idName, next.AfterID)
	}
}

func (c *call) listVersions() error {
	q := bucket.Query{After: c.query("key-marker"), AfterID: c.query("version-id-marker")}
	if q.After == "" && q.AfterID != "" {
		return invalidArgument("version-id-marker needs key-marker.")
	}
	l, p, err := list(c, "ListVersionsResult", "max-keys", q, (*bucket.Bucket).Versions)
	if err != nil {
		return err
	}
	l.add("Name", c.bucket)
	l.count("MaxKeys", p.Next.Max)
	l.markers("VersionIdMarker", q, p.Next, p.Truncated)
	for _, o := range p.Items {
		if o.Marker {
			l.open("DeleteMarker")
		} else {
			l.open("Version")
		}
		l.object(o, true)
		l.add("VersionId", string(o.Version()))
		l.flag("IsLatest", o.Latest())
		l.close()
	}
	return c.replyListing(l, p.Prefixes)
}

func (c *call) listUploads() error {
	q := bucket.Query{After: c.query("key-marker"), AfterID: c.query("upload-id-marker")}
	l, p, err := list(c, "ListMultipartUploadsResult", "max-uploads", q, (*bucket.Bucket).Uploads)
	if err != nil {
		return err
	}
	l.add("Bucket", c.bucket)
	l.count("MaxUploads", p.Next.Max)
	l.markers("UploadIdMarker", q, p.Next, p.Truncated)
	for _, u := range p.Items {
		l.open("Upload")
		l.key("Key", u.Key)
		l.time("Initiated", u.Began)
		l.upload(u)
		l.close()
	}
	return c.replyListing(l, p.Prefixes)
}

func (d *document) upload(u *bucket.Upload) {
	d.add("UploadId", u.ID.String())
	d.user("Initiator", u.ACL.Owner)
	d.user("Owner", u.ACL.Owner)
	d.add("StorageClass", storageClass(u.Attributes))
	d.optional("ChecksumAlgorithm", u.Kind.String())
	d.optional("ChecksumType", u.Type.String())
}

func (c *call) listParts() error {
	d := newDocument("ListPartsResult")
	d.add("Bucket", c.bucket)
	d.add("Key", c.key)
	err := c.view(nil, func(b *bucket.Bucket) error {
		u, err := c.upload(b)
		if err != nil {
			return err
		}
		d.upload(u)
		return addParts(d, b, u.ID, c.query("part-number-marker"), c.query("max-parts"))
	})
	if err != nil {
		return err
	}
	return c.reply(d)
}

// addParts writes a page of the parts of an upload or an object.
func addParts(d *document, b *bucket.Bucket, id bucket.UploadID, marker, size string) error {
	after, err := number("The part number marker", marker, 0, bucket.MaxParts)
	if err != nil {
		return err
	}
	left, err := number("The number of parts", size, maxPage, maxPage)
	if err != nil {
		return err
	}
	d.count("PartNumberMarker", after)
	d.count("MaxParts", left)
	last, truncated := after, false
	for p, err := range b.Parts(id, after) {
		if err != nil {
			return err
		}
		if left == 0 {
			truncated = last > after
			break
		}
		left, last = left-1, p.Number
		d.open("Part")
		d.count("PartNumber", p.Number)
		d.time("LastModified", p.Modified)
		d.etag(p.ETag)
		d.number("Size", p.Size)
		d.sum(p.Checksum)
		d.close()
	}
	d.count("NextPartNumberMarker", last)
	d.flag("IsTruncated", truncated)
	return nil
}
