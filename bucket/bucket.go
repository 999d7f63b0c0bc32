package bucket

import (
	"bytes"
	"iter"
	"time"

	"holdfast/bucket/table"
)

// Versioning says what a bucket does with the versions that are replaced.
type Versioning uint8

// The states of versioning. A bucket never returns to Unversioned.
const (
	Unversioned Versioning = iota
	Versioned
	Suspended
)

// Settings are what every request needs to know of a bucket.
type Settings struct {
	Created    time.Time
	Region     string // as its creator named it; it has no effect
	ACL        ACL
	Versioning Versioning
	Locking    bool // object lock is enabled; it cannot be disabled
	Default    Retention
	// BlockPublic refuses new grants to groups, and IgnorePublic disregards those that exist.
	BlockPublic, IgnorePublic bool
}

// Bucket is a bucket in one view.
type Bucket struct {
	Name string
	Settings
	view table.View
}

// Open returns a bucket, or ErrNoBucket.
func Open(v table.View, name string) (*Bucket, error) {
	if !ValidName(name) && !Internal(name) {
		return nil, ErrNoBucket
	}
	b := &Bucket{Name: name, view: v}
	row, found, err := v.Get(b.key(settingsRow, ""))
	if err != nil {
		return nil, err
	}
	if !found {
		return nil, ErrNoBucket
	}
	if b.Settings, err = decodeSettings(row); err != nil {
		return nil, err
	}
	return b, nil
}

// All yields the buckets whose names sort after a text, internal ones too. Nothing follows an error.
func All(v table.View, after string) iter.Seq2[*Bucket, error] {
	return func(yield func(*Bucket, error) bool) {
		for name := after; ; {
			var found bool
			var err error
			name, found, err = first(scan(v, []byte(allBuckets), []byte(allBuckets+name+"\x01"), nameOf))
			if err != nil {
				yield(nil, err)
			}
			if !found {
				return
			}
			// Rows without settings exist while a bucket is being rewound.
			if b, err := Open(v, name); err != ErrNoBucket && (!yield(b, err) || err != nil) {
				return
			}
		}
	}
}

func nameOf(row table.Row) (string, error) {
	name, _, _ := bytes.Cut(row.Key[len(allBuckets):], []byte{0})
	return string(name), nil
}

// Document names a configuration that few requests need. It is kept as S3's XML or, for Policy, its JSON.
type Document string

// The documents.
const (
	CORS         Document = "cors"
	Lifecycle    Document = "lifecycle"
	Tagging      Document = "tagging"
	PublicAccess Document = "publicAccessBlock"
	Policy       Document = "policy"
)

// Document returns a configuration, or nil if the bucket has none.
func (b *Bucket) Document(name Document) ([]byte, error) {
	row, found, err := b.view.Get(b.key(settingsRow, string(name)))
	if err != nil || !found {
		return nil, err
	}
	return DocumentIn(row)
}

func (s Settings) encode() []byte {
	e := newEncoder()
	e.flags(s.Locking, s.BlockPublic, s.IgnorePublic)
	e.time(s.Created)
	e.text(s.Region)
	e.number(uint64(s.Versioning))
	e.number(uint64(s.Default.Mode))
	e.count(s.Default.Days)
	e.count(s.Default.Years)
	e.acl(s.ACL)
	return e
}

func decodeSettings(row table.Row) (s Settings, err error) {
	d := newDecoder(row)
	d.flags(&s.Locking, &s.BlockPublic, &s.IgnorePublic)
	s.Created, s.Region, s.Versioning = d.time(), d.text(), Versioning(d.upTo(uint64(Suspended)))
	s.Default = Retention{d.mode(), int(d.upTo(MaxRetentionDays)), int(d.upTo(MaxRetentionYears))}
	s.ACL = d.acl()
	return s, d.end(row)
}
