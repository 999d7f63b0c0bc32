package s3

import (
	"cmp"
	"net/http"
	"net/url"
	"strings"

	"holdfast/bucket"
	"holdfast/bucket/accesskeys"
	"holdfast/bucket/checksum"
	"holdfast/bucket/table"
)

const copySource = "X-Amz-Copy-Source"

// source is what a request copies.
type source struct {
	*bucket.Object
	named  bool // the request names its version
	span   bucket.Span
	length int64
}

func parseSource(text string) (name, key string, id bucket.VersionID, err error) {
	path, query, versioned := strings.Cut(text, "?")
	path, pathErr := url.PathUnescape(path)
	name, key, _ = strings.Cut(strings.TrimPrefix(path, "/"), "/")
	version, ok := strings.CutPrefix(query, "versionId=")
	if pathErr != nil || key == "" || versioned && (!ok || version == "") {
		return "", "", "", invalidArgument("x-amz-copy-source must be BUCKET/KEY, percent-encoded, and may end with ?versionId=ID.")
	}
	return name, key, bucket.VersionID(version), checkAddress(name, key)
}

// source finds what the request copies, and checks its right to read that and its conditions.
func (c *call) source(v table.View) (s source, err error) {
	name, key, id, err := parseSource(c.header(copySource))
	if err != nil {
		return s, err
	}
	b, err := bucket.Open(v, name)
	if err := c.judge(name, b, err, "X-Amz-Source-Expected-Bucket-Owner"); err != nil {
		return s, err
	}
	if s.Object, err = c.find(b, id, need{accesskeys.Read, key, bucket.MayRead}); err != nil {
		return s, err
	}
	if !c.entitled(b, accesskeys.Read, key) && !c.granted(b, s.ACL, bucket.MayRead) {
		s.Tags = nil // a policy opens only the content
	}
	if unmodified, err := judgeRead(c.signed.Header, copySource+"-", s.Object); err != nil || unmodified {
		return s, bucket.ErrCondition
	}
	if b.Versioning != bucket.Unversioned {
		c.set("X-Amz-Copy-Source-Version-Id", string(s.Version()))
	}
	first, last := int64(0), s.Size-1
	if text := c.header(copySource + "-Range"); text != "" {
		var ok bool
		if first, last, ok = parseRange(text); !ok || first < 0 || last < 0 || !c.signed.Query.Has("uploadId") {
			return s, invalidArgument("x-amz-copy-source-range must be bytes=FIRST-LAST, and is only for parts.")
		} else if last >= s.Size {
			return s, refuse(http.StatusBadRequest, "InvalidRange", "The range lies outside the source, which has %d bytes.", s.Size)
		}
	}
	if s.named, s.length = id != "", last-first+1; s.length > bucket.MaxPart {
		return s, invalidRequest("One request may copy %d GiB. Copy the object in parts.", bucket.MaxPart>>30)
	}
	s.span, err = b.Span(s.Object, first, s.length)
	return s, err
}

// known returns the digest of the source, if it has a checksum of the kind, or any kind will do.
func (s source) known(kind checksum.Kind) (bucket.Digest, bool) {
	d := s.Digest
	if d.Checksum.Type() == checksum.Composite {
		d.Checksum = checksum.Sum{} // a copy has no parts
	}
	return d, kind == checksum.None || kind == d.Checksum.Kind
}

// stage reads the source to compute its digest, and stores the edges that its range cuts.
func (c *call) stage(edges table.Upload, kind checksum.Kind) (s source, d bucket.Digest, err error) {
	err = c.config.Store.View(c.ctx(), func(v table.View) (err error) {
		s, err = c.source(v)
		return err
	})
	if err != nil {
		return s, d, err
	}
	if d, ok := s.known(kind); ok && s.length == s.Size && s.ETag.Parts == 0 {
		return s, d, nil
	}
	if err := c.reserve(c.memory.copies, min(s.Size, downloadCost), s.length); err != nil {
		return s, d, err
	}
	defer c.reserved.release()
	buffer := c.memory.small.Get().(*[]byte)
	defer c.memory.small.Put(buffer)
	digests := borrower{newDigester(checksum.Expected{Kind: kind}, nil), *buffer}
	if err := s.span.Stage(c.ctx(), c.config.Store, edges, digests); err != nil {
		return s, d, err
	}
	d, err = digests.finish()
	return s, d, err
}

// borrower digests bytes that it must not write to.
type borrower struct {
	*digester
	buffer []byte
}

func (b borrower) Write(p []byte) (int, error) {
	for rest := p; len(rest) > 0; {
		n := copy(b.buffer, rest)
		b.add(b.buffer[:n])
		rest = rest[n:]
	}
	return len(p), nil
}

func (c *call) replaces(header string) (bool, error) {
	directive := c.header(header)
	if directive != "" && directive != "COPY" && directive != "REPLACE" {
		return false, invalidArgument("%s must be COPY or REPLACE.", strings.ToLower(header))
	}
	return directive == "REPLACE", nil
}

// inherit gives a copy the headers and tags of its source, unless the request replaces them.
func (c *call) inherit(o *bucket.Object, s source) error {
	ownHeaders, headersErr := c.replaces("X-Amz-Metadata-Directive")
	ownTags, tagsErr := c.replaces("X-Amz-Tagging-Directive")
	if err := cmp.Or(headersErr, tagsErr); err != nil {
		return err
	}
	changes := ownHeaders || ownTags || s.named || cmp.Or(c.header(classHeader), c.header(encryptionHeader), c.header("X-Amz-Checksum-Algorithm")) != ""
	if s.Bucket == c.bucket && s.Key == c.key && !changes {
		return invalidRequest("A copy of an object to itself must change its metadata.")
	}
	if !ownHeaders {
		o.Headers = append(withoutStorageHeaders(s.Headers), c.storageHeaders()...)
	}
	if !ownTags {
		o.Tags = s.Tags
	}
	return nil
}

func (c *call) copyObject() error {
	a, err := c.newAttributes()
	cond, condErr := c.writeCondition()
	kind, kindErr := checksum.ParseKind(c.header("X-Amz-Checksum-Algorithm"))
	if err = cmp.Or(err, condErr, kindErr); err != nil {
		return err
	}
	o := &bucket.Object{Key: c.key, Attributes: a}
	var s source
	if kind != checksum.None {
		u := c.config.Store.NewUpload() // stays empty, since no chunk is cut
		defer u.Close()
		if s, o.Digest, err = c.stage(u, kind); err != nil {
			return err
		}
	}
	err = c.update(c.mayWrite, func(tx table.Tx, e *bucket.Editor) (err error) {
		if kind == checksum.None {
			if s, err = c.source(tx); err != nil {
				return err
			}
			o.Digest, _ = s.known(kind)
		}
		if err := c.inherit(o, s); err != nil {
			return err
		}
		if o.Chunks, err = s.span.Copy(tx, nil); err != nil {
			return err
		}
		return e.Put(o, cond)
	})
	if err != nil {
		return err
	}
	c.nameNewVersion(o)
	d := newDocument("CopyObjectResult")
	d.time("LastModified", o.Modified)
	d.etag(o.ETag)
	d.sumAndType(o.Checksum)
	return c.reply(d)
}

func (c *call) copyPart() error {
	p, kind, err := c.newPart()
	if err != nil {
		return err
	}
	edges := c.config.Store.NewUpload()
	defer edges.Close()
	var s source
	if s, p.Digest, err = c.stage(edges, kind); err != nil {
		return err
	}
	if kind == checksum.None {
		p.Checksum = checksum.Sum{}
	}
	if err := c.addPart(p, func(tx table.Tx) ([]table.Chunk, error) { return s.span.Copy(tx, edges) }); err != nil {
		return err
	}
	d := newDocument("CopyPartResult")
	d.time("LastModified", p.Modified)
	d.etag(p.ETag)
	d.sum(p.Checksum)
	return c.reply(d)
}
