package bucket

import (
	"encoding/hex"
	"fmt"
	"iter"
	"strconv"
	"time"

	"holdfast/bucket/checksum"
	"holdfast/bucket/table"
)

// Pair is a header or a tag.
type Pair struct{ Name, Value string }

// Attributes are what a client says about an object.
type Attributes struct {
	ACL     ACL
	Headers []Pair // Content-Type and its like, and user metadata
	Tags    []Pair
	Lock    Lock
}

// ETag is the MD5 of an object or, if Parts is not 0, that of its parts' MD5s.
type ETag struct {
	MD5   [16]byte
	Parts int
}

// String returns the ETag without quotes.
func (t ETag) String() string {
	if t.Parts == 0 {
		return hex.EncodeToString(t.MD5[:])
	}
	return hex.EncodeToString(t.MD5[:]) + "-" + strconv.Itoa(t.Parts)
}

// Digest describes content.
type Digest struct {
	Size     int64
	ETag     ETag
	Checksum checksum.Sum
}

// VersionID names a version as S3 does. The empty one stands for the latest version.
type VersionID string

// Null is the ID of the version that was written while versioning was not enabled.
const Null VersionID = "null"

// Object is one version of an object, or a delete marker.
type Object struct {
	Bucket, Key string
	Marker      bool
	Modified    time.Time
	Replaced    time.Time // when it ceased to be the latest version; zero if it is
	Digest
	Attributes
	// Chunks is the content. For an object that was uploaded in parts, only Get and Objects fill it in.
	Chunks []table.Chunk

	sequence uint64 // ascends among the versions of a key
	null     bool
	upload   UploadID // whose part rows hold the content
	extents  string   // the number and size of each part, encoded
}

// Latest reports whether the key has no newer version.
func (o *Object) Latest() bool { return o.Replaced.IsZero() }

// Version returns the version's ID.
func (o *Object) Version() VersionID {
	if o.null {
		return Null
	}
	return VersionID(fmt.Sprintf("%016x", o.sequence))
}

func (id VersionID) sequence() (uint64, error) {
	n, err := strconv.ParseUint(string(id), 16, 64)
	if err != nil || len(id) != 16 {
		return 0, ErrVersionID
	}
	return n, nil
}

// Extent is the place of one part in an object.
type Extent struct {
	Number       int
	Offset, Size int64
}

// Extents yields the parts of an object that was uploaded in parts, and nothing for any other.
func (o *Object) Extents() iter.Seq[Extent] {
	return func(yield func(Extent) bool) {
		d := decoder{rest: o.extents}
		for x := (Extent{}); d.rest != ""; x.Offset += x.Size {
			x.Number, x.Size = int(d.upTo(MaxParts)), d.size()
			if d.bad || !yield(x) {
				return
			}
		}
	}
}

// Upload returns the ID of the upload whose parts are the content, or "".
func (o *Object) Upload() UploadID { return o.upload }

func (o *Object) encode() []byte {
	e := newEncoder()
	e.flags(o.Marker, o.null)
	e.number(o.sequence)
	e.time(o.Modified)
	e.time(o.Replaced)
	e.digest(o.Digest)
	e.text(string(o.upload))
	e.text(o.extents)
	e.attributes(o.Attributes)
	return e
}

func (b *Bucket) decodeObject(key string, row table.Row) (*Object, error) {
	o := &Object{Bucket: b.Name, Key: key, Chunks: row.Chunks}
	d := newDecoder(row)
	d.flags(&o.Marker, &o.null)
	o.sequence, o.Modified, o.Replaced, o.Digest = d.number(), d.time(), d.time(), d.digest()
	o.upload, o.extents, o.Attributes = UploadID(d.text()), d.text(), d.attributes()
	return o, d.end(row)
}

func (b *Bucket) decodeCurrent(row table.Row) (*Object, error) {
	return b.decodeObject(b.rest(row), row)
}

func (b *Bucket) decodeHistory(row table.Row) (*Object, error) {
	return b.decodeObject(unescape(b.rest(row)), row)
}

func (e *encoder) digest(g Digest) {
	e.number(uint64(g.Size))
	e.text(string(g.ETag.MD5[:]))
	e.count(g.ETag.Parts)
	e.sum(g.Checksum)
}

func (d *decoder) digest() (g Digest) {
	g.Size = d.size()
	copy(g.ETag.MD5[:], d.text())
	g.ETag.Parts, g.Checksum = int(d.upTo(MaxParts)), d.sum()
	return g
}

func (e *encoder) attributes(a Attributes) {
	e.number(uint64(a.Lock.Mode))
	e.time(a.Lock.Until)
	e.number(uint64(a.Lock.Hold))
	e.acl(a.ACL)
	e.pairs(a.Headers)
	e.pairs(a.Tags)
}

func (d *decoder) attributes() Attributes {
	lock := Lock{d.mode(), d.time(), Hold(d.upTo(uint64(HoldOn)))}
	return Attributes{Lock: lock, ACL: d.acl(), Headers: d.pairs(), Tags: d.pairs()}
}
