package s3

import (
	"cmp"
	"encoding/xml"
	"fmt"
	"strconv"
	"strings"

	"holdfast/bucket"
	"holdfast/bucket/accesskeys"
	"holdfast/bucket/checksum"
	"holdfast/bucket/table"
)

func (c *call) beginUpload() error {
	a, err := c.newAttributes()
	cond, condErr := c.writeCondition()
	if err = cmp.Or(err, condErr); err != nil {
		return err
	}
	u := &bucket.Upload{Key: c.key, Attributes: a, If: cond}
	if u.Kind, err = checksum.ParseKind(c.header("X-Amz-Checksum-Algorithm")); err != nil {
		return err
	}
	if u.Type, err = u.Kind.MultipartType(c.header("X-Amz-Checksum-Type")); err != nil {
		return err
	}
	if err := c.update(c.mayWrite, func(_ table.Tx, e *bucket.Editor) error { return e.Begin(u) }); err != nil {
		return err
	}
	if u.Kind != checksum.None {
		c.set("X-Amz-Checksum-Algorithm", u.Kind.String())
		c.set("X-Amz-Checksum-Type", u.Type.String())
	}
	d := newDocument("InitiateMultipartUploadResult")
	d.add("Bucket", c.bucket)
	d.add("Key", c.key)
	d.add("UploadId", u.ID.String())
	return c.reply(d)
}

// upload returns the upload that the request addresses. A grant reaches only the uploads that the key began.
func (c *call) upload(b *bucket.Bucket) (*bucket.Upload, error) {
	if err := c.mayWrite(b); err != nil {
		return nil, err
	}
	id, err := bucket.ParseUploadID(c.query("uploadId"))
	if err != nil {
		return nil, err
	}
	u, err := b.Upload(c.key, id)
	if err == nil && u.ACL.Owner != c.user() && !c.entitled(b, accesskeys.Write, c.key) {
		return nil, denied()
	}
	return u, err
}

func (c *call) partNumber() (int, error) {
	n, err := strconv.Atoi(c.query("partNumber"))
	if err != nil || n < 1 || n > bucket.MaxParts {
		return 0, invalidArgument("The part number must be from 1 to %d.", bucket.MaxParts)
	}
	return n, nil
}

// newPart returns the part that the request may write, and the kind of checksum that its upload needs.
func (c *call) newPart() (p *bucket.Part, kind checksum.Kind, err error) {
	p = &bucket.Part{}
	if p.Number, err = c.partNumber(); err != nil {
		return nil, 0, err
	}
	err = c.view(nil, func(b *bucket.Bucket) error {
		u, err := c.upload(b)
		if err == nil {
			kind = u.Kind
		}
		return err
	})
	return p, kind, err
}

func (c *call) addPart(p *bucket.Part, chunks func(table.Tx) ([]table.Chunk, error)) error {
	return c.update(nil, func(tx table.Tx, e *bucket.Editor) error {
		u, err := c.upload(e.Bucket)
		if err != nil {
			return err
		}
		if p.Chunks, err = chunks(tx); err != nil {
			return err
		}
		return e.PutPart(u, p)
	})
}

func (c *call) putPart() error {
	p, kind, err := c.newPart()
	expected, expectErr := checksum.Expect(c.signed.Header)
	if err = cmp.Or(err, expectErr); err != nil {
		return err
	}
	if expected.Kind = cmp.Or(expected.Kind, kind); kind != checksum.None && expected.Kind != kind {
		return invalidRequest("The upload was created with the checksum %s, but the part has %s.", kind, expected.Kind)
	}
	content := c.config.Store.NewUpload()
	defer content.Close()
	if p.Digest, err = c.receive(content, expected, p.Number); err != nil {
		return err
	}
	if err := c.addPart(p, func(tx table.Tx) ([]table.Chunk, error) { return tx.Chunks(content), nil }); err != nil {
		return err
	}
	c.set("ETag", quoted(p.ETag))
	c.setChecksum(p.Checksum, 0)
	return nil
}

func (c *call) abortUpload() error {
	return c.noContent(c.update(nil, func(_ table.Tx, e *bucket.Editor) error {
		u, err := c.upload(e.Bucket)
		if err != nil {
			return err
		}
		return e.Abort(u)
	}))
}

type completion struct {
	Part []struct {
		PartNumber int
		ETag       string
		Checksum   []struct { // ChecksumCRC32 and its like
			XMLName xml.Name
			Value   string `xml:",chardata"`
		} `xml:",any"`
	}
}

func (all *completion) choices() ([]bucket.Choice, error) {
	if len(all.Part) == 0 || len(all.Part) > bucket.MaxParts {
		return nil, malformed("An upload is completed with 1 to %d parts.", bucket.MaxParts)
	}
	choices := make([]bucket.Choice, len(all.Part))
	for i, p := range all.Part {
		choices[i] = bucket.Choice{Number: p.PartNumber, ETag: p.ETag}
		for _, given := range p.Checksum {
			if given.Value == "" {
				continue
			}
			kind, err := checksum.ParseKind(strings.TrimPrefix(given.XMLName.Local, "Checksum"))
			if err != nil || choices[i].Checksum.Kind != checksum.None {
				return nil, bucket.ErrPart
			}
			if choices[i].Checksum, err = checksum.Parse(kind, given.Value); err != nil {
				return nil, bucket.ErrPart
			}
		}
	}
	return choices, nil
}

// readChoices reads the body. The headers x-amz-checksum- describe the object here, and not the body.
func (c *call) readChoices() ([]bucket.Choice, error) {
	expected, err := checksum.Expect(c.signed.Header)
	if err != nil {
		return nil, err
	}
	if !expected.Trailing {
		expected = checksum.Expected{MD5: expected.MD5}
	}
	body, err := c.readBody(maxListXML, expected)
	if err != nil {
		return nil, err
	}
	var all completion
	if err := decodeXML(body, "CompleteMultipartUpload", &all); err != nil {
		return nil, err
	}
	return all.choices()
}

func (c *call) completeUpload() error {
	s, err := c.settings(c.mayWrite)
	cond, condErr := c.writeCondition()
	id, idErr := bucket.ParseUploadID(c.query("uploadId"))
	if err = cmp.Or(err, condErr, idErr); err != nil {
		return err
	}
	choices, err := c.readChoices()
	if err = cmp.Or(err, c.checkNewLock(bucket.Lock{}, s.Default)); err != nil {
		return err
	}
	var o *bucket.Object
	err = c.update(c.mayWrite, func(_ table.Tx, e *bucket.Editor) (err error) {
		if o, err = e.Complete(c.key, id, choices, cond); err != nil {
			return err
		}
		if o.ACL.Owner != c.user() && !c.entitled(e.Bucket, accesskeys.Write, c.key) {
			return denied()
		}
		return c.checkCompleted(e.Bucket, o)
	})
	if err != nil {
		return err
	}
	c.nameNewVersion(o)
	d := newDocument("CompleteMultipartUploadResult")
	c.describeNew(d, o)
	d.sumAndType(o.Checksum)
	return c.reply(d)
}

// checkCompleted compares an object with what the request says of it. An error undoes the transaction.
func (c *call) checkCompleted(b *bucket.Bucket, o *bucket.Object) error {
	if size := c.header("X-Amz-Mp-Object-Size"); size != "" && size != strconv.FormatInt(o.Size, 10) {
		return invalidRequest("The parts have %d bytes, which is not what x-amz-mp-object-size says.", o.Size)
	}
	given, err := checksum.FromHeader(c.signed.Header)
	if err != nil {
		return err
	}
	asked, sum := c.header("X-Amz-Checksum-Type"), o.Checksum
	if sum.Kind == checksum.None && given.Kind != checksum.None {
		if sum, err = sumOfParts(b, o, given.Kind, asked); err != nil {
			return err
		}
	}
	if given.Kind != checksum.None && !sum.Matches(given) || sum.Kind != checksum.None && asked != "" && !strings.EqualFold(asked, sum.Type().String()) {
		return fmt.Errorf("%w: the parts have the %s checksum %s of type %s", checksum.ErrMismatch, sum.Kind, sum, sum.Type())
	}
	return nil
}

// sumOfParts serves clients that name a kind of checksum with each part, but not when they create the upload.
func sumOfParts(b *bucket.Bucket, o *bucket.Object, kind checksum.Kind, asked string) (checksum.Sum, error) {
	t, err := kind.MultipartType(asked)
	if err != nil {
		return checksum.Sum{}, err
	}
	var parts []checksum.Part
	for p, err := range b.Parts(o.Upload(), 0) {
		if err != nil {
			return checksum.Sum{}, err
		}
		parts = append(parts, checksum.Part{Sum: p.Checksum, Size: p.Size})
	}
	return checksum.Combine(kind, t, parts)
}
