package s3

import (
	"cmp"
	"net/http"
	"net/url"
	"strings"

	"holdfast/bucket"
	"holdfast/bucket/checksum"
	"holdfast/bucket/table"
	"holdfast/gateway/s3/sigv4"
)

func (c *call) putObject() error {
	a, err := c.newAttributes()
	if err != nil {
		return err
	}
	if c.request.ContentLength == 0 && c.request.Header["Content-Length"] == nil {
		return refuse(http.StatusLengthRequired, "MissingContentLength", "The request needs the header Content-Length.")
	}
	_, err = c.store(a)
	return err
}

// store makes an object of the request's body.
func (c *call) store(a bucket.Attributes) (*bucket.Object, error) {
	cond, condErr := c.writeCondition()
	expected, err := checksum.Expect(c.signed.Header)
	if err = cmp.Or(condErr, err); err != nil {
		return nil, err
	}
	expected.Kind = cmp.Or(expected.Kind, checksum.CRC64NVME)
	u := c.config.Store.NewUpload()
	defer u.Close()
	o := &bucket.Object{Key: c.key, Attributes: a}
	if o.Digest, err = c.receive(u, expected, 0); err != nil {
		return nil, err
	}
	err = c.update(c.mayWrite, func(tx table.Tx, e *bucket.Editor) error {
		o.Chunks = tx.Chunks(u)
		return e.Put(o, cond)
	})
	if err != nil {
		return nil, err
	}
	c.set("ETag", quoted(o.ETag))
	c.setChecksum(o.Checksum, o.Checksum.Type())
	c.nameNewVersion(o)
	return o, nil
}

// postObject stores the file of a browser's form. Its fields then stand for the request's headers.
func (c *call) postObject() error {
	form, err := c.verifier.ReadForm(&c.request, c.bucket, c.keys)
	if err != nil {
		return err
	}
	fields := form.Fields
	if err := c.identify(form.KeyID); err != nil {
		return err
	}
	if c.who == nil {
		return denied()
	}
	c.key, c.signed = fields.Get("Key"), &sigv4.Request{Header: fields, Body: form.File, Length: -1}
	if acl := fields.Get("Acl"); acl != "" {
		fields.Set("X-Amz-Acl", acl)
	}
	if err := cmp.Or(checkAddress(c.bucket, c.key), c.checkHeaders(fields, matches|noneMatches|locks)); err != nil {
		return err
	}
	protect(c.ctx(), c.tenant(), c.cancel) // only now is its prefix known
	a, err := c.newAttributes()
	if text := fields.Get("Tagging"); err == nil && text != "" {
		var t tagging
		if err = decodeXML([]byte(text), "Tagging", &t); err == nil {
			a.Tags, err = t.pairs(maxObjectTags)
		}
	}
	if err != nil {
		return err
	}
	o, err := c.store(a)
	if err != nil {
		return err
	}
	return c.answerForm(o)
}

func (c *call) answerForm(o *bucket.Object) error {
	to, err := url.Parse(cmp.Or(c.header("Success_action_redirect"), c.header("Redirect")))
	if err == nil && (to.Scheme == "http" || to.Scheme == "https") {
		result := "bucket=" + c.bucket + "&key=" + url.QueryEscape(c.key) + "&etag=" + url.QueryEscape(quoted(o.ETag))
		to.RawQuery = strings.TrimPrefix(to.RawQuery+"&"+result, "&")
		c.set("Location", to.String())
		c.begin(http.StatusSeeOther)
		return nil
	}
	c.set("Location", c.location())
	switch c.header("Success_action_status") {
	case "200":
		return nil
	case "201":
		d := document{text: []byte(xmlDeclaration)}
		d.open("PostResponse")
		c.describeNew(&d, o)
		return c.send(http.StatusCreated, d.finish())
	}
	return c.noContent(nil)
}

func (c *call) describeNew(d *document, o *bucket.Object) {
	d.add("Location", c.location())
	d.add("Bucket", c.bucket)
	d.add("Key", c.key)
	d.etag(o.ETag)
}
