package bucket

import (
	"crypto/md5"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"iter"
	"strings"
	"time"

	"holdfast/bucket/checksum"
	"holdfast/bucket/table"
)

// Limits of uploads, which are those of S3.
const (
	MaxParts = 10000
	MinPart  = 5 << 20 // bytes of every part but the last
	MaxPart  = 5 << 30 // bytes of a part, and of an object that is written or copied at once
)

// UploadID is 16 bytes: the number of the transaction that began the upload, and random ones or its condition.
type UploadID string

const uploadIDSize = 16

// String returns the ID as clients see it.
func (id UploadID) String() string { return hex.EncodeToString([]byte(id)) }

// ParseUploadID is the inverse of String. Any other text gives ErrNoUpload.
func ParseUploadID(text string) (UploadID, error) {
	raw, err := hex.DecodeString(text)
	if err != nil || len(raw) != uploadIDSize {
		return "", ErrNoUpload
	}
	return UploadID(raw), nil
}

// Upload is an unfinished upload in parts.
type Upload struct {
	Key   string
	ID    UploadID
	Began time.Time
	Kind  checksum.Kind // that every part must have, if any
	Type  checksum.Type
	// If is read by Begin, and must hold there and at Complete. It may have IfMatch, or * as IfNoneMatch.
	If Condition
	Attributes
}

// Part is one part of an upload. It keeps its row when the upload becomes an object.
type Part struct {
	Number   int
	Modified time.Time
	Digest
	Chunks []table.Chunk
}

// Begin starts an upload, and sets its ID and time.
func (e *Editor) Begin(u *Upload) error {
	if !ValidKey(u.Key) {
		return ErrKey
	}
	if err := e.Admits(u.Lock); err != nil {
		return err
	}
	id, err := e.newUploadID(u.Key, u.If)
	if err != nil {
		return err
	}
	u.ID, u.Began = id, e.Now()
	e.put(e.uploadKey(u.Key, u.ID), u.encode(), nil)
	return nil
}

func (u *Upload) encode() []byte {
	value := newEncoder()
	value.time(u.Began)
	value.number(uint64(u.Kind))
	value.number(uint64(u.Type))
	value.attributes(u.Attributes)
	return value
}

func (b *Bucket) decodeUpload(row table.Row) (*Upload, error) {
	rest, d := b.rest(row), newDecoder(row)
	u := &Upload{Key: unescape(rest), ID: UploadID(rest[max(0, len(rest)-uploadIDSize):])}
	u.Began, u.Kind, u.Type, u.Attributes = d.time(), d.kind(), checksum.Type(d.upTo(uint64(checksum.Composite))), d.attributes()
	return u, d.end(row)
}

// Upload returns an unfinished upload, or ErrNoUpload.
func (b *Bucket) Upload(key string, id UploadID) (*Upload, error) {
	if !ValidKey(key) {
		return nil, ErrKey
	}
	row, found, err := b.view.Get(b.uploadKey(key, id))
	if err != nil {
		return nil, err
	}
	if !found {
		return nil, ErrNoUpload
	}
	return b.decodeUpload(row)
}

func (b *Bucket) uploads(from string, id UploadID) iter.Seq2[*Upload, error] {
	return scan(b.view, b.key(uploadRow, ""), b.uploadKey(from, id), b.decodeUpload)
}

// PutPart adds or replaces a part of an upload that this transaction has read, and sets its time.
func (e *Editor) PutPart(u *Upload, p *Part) error {
	if p.Number < 1 || p.Number > MaxParts {
		return ErrPart
	}
	p.Modified = e.Now()
	value := newEncoder()
	value.time(p.Modified)
	value.digest(p.Digest)
	e.put(e.partKey(u.ID, p.Number), value, p.Chunks)
	return nil
}

func decodePart(row table.Row) (Part, error) {
	d := newDecoder(row)
	p := Part{int(binary.BigEndian.Uint16(row.Key[len(row.Key)-2:])), d.time(), d.digest(), row.Chunks}
	return p, d.end(row)
}

// Parts yields the parts of an upload, finished or not, whose numbers are above after.
func (b *Bucket) Parts(id UploadID, after int) iter.Seq2[Part, error] {
	return scan(b.view, b.key(partRow, string(id)), b.partKey(id, min(after, MaxParts)+1), decodePart)
}

// Abort removes an upload that this transaction has read, with its parts.
func (e *Editor) Abort(u *Upload) error {
	e.delete(e.uploadKey(u.Key, u.ID))
	return e.deleteAll(e.key(partRow, string(u.ID)))
}

// Choice names a part that the finished object shall have.
type Choice struct {
	Number   int
	ETag     string       // with or without quotes
	Checksum checksum.Sum // if any
}

// Complete makes an object of the chosen parts, and drops the others. If the key's latest version is already
// that object, it is returned again, so a client may repeat a request whose answer was lost.
func (e *Editor) Complete(key string, id UploadID, choices []Choice, c Condition) (*Object, error) {
	u, err := e.Upload(key, id)
	if errors.Is(err, ErrNoUpload) {
		return e.completed(key, id, choices)
	} else if err != nil {
		return nil, err
	}
	if err := e.checkUploadID(key, id); err != nil {
		return nil, err
	}
	parts, unused, err := e.choose(id, choices)
	if err != nil {
		return nil, err
	}
	o := &Object{Key: key, Attributes: u.Attributes, upload: id}
	if err := o.join(u, parts); err != nil {
		return nil, err
	}
	if err := e.putIf(o, c); err != nil {
		return nil, err
	}
	e.delete(e.uploadKey(key, id))
	for _, number := range unused {
		e.delete(e.partKey(id, number))
	}
	return o, nil
}

func (b *Bucket) completed(key string, id UploadID, choices []Choice) (*Object, error) {
	o, err := b.latest(key)
	if err != nil {
		return nil, err
	}
	if o == nil || o.upload != id || o.ETag.Parts != len(choices) {
		return nil, ErrNoUpload
	}
	_, _, err = b.choose(id, choices)
	return o, err
}

// choose returns the chosen parts without their chunks, and the numbers of the others.
func (b *Bucket) choose(id UploadID, choices []Choice) (parts []Part, unused []int, err error) {
	for i := 1; i < len(choices); i++ {
		if choices[i].Number <= choices[i-1].Number {
			return nil, nil, ErrPartOrder
		}
	}
	for p, err := range b.Parts(id, 0) {
		if err != nil {
			return nil, nil, err
		}
		if len(parts) == len(choices) || choices[len(parts)].Number != p.Number {
			unused = append(unused, p.Number)
			continue
		}
		c := choices[len(parts)]
		if strings.Trim(c.ETag, `"`) != p.ETag.String() || c.Checksum.Kind != checksum.None && c.Checksum != p.Checksum {
			return nil, nil, ErrPart
		}
		p.Chunks = nil
		parts = append(parts, p)
	}
	if len(parts) == 0 || len(parts) < len(choices) {
		return nil, nil, ErrPart
	}
	return parts, unused, nil
}

// join gives the object the digest and the extents of its parts.
func (o *Object) join(u *Upload, parts []Part) (err error) {
	var extents encoder
	tags, sums := md5.New(), make([]checksum.Part, len(parts))
	for i, p := range parts {
		if p.Size < MinPart && i < len(parts)-1 {
			return ErrPartSize
		}
		extents.count(p.Number)
		extents.number(uint64(p.Size))
		tags.Write(p.ETag.MD5[:])
		sums[i] = checksum.Part{Sum: p.Checksum, Size: p.Size}
		o.Size += p.Size
	}
	o.extents, o.ETag = string(extents), ETag{[16]byte(tags.Sum(nil)), len(parts)}
	if u.Kind != checksum.None {
		o.Checksum, err = checksum.Combine(u.Kind, u.Type, sums)
	}
	return err
}
