package bucket

import (
	"iter"
	"strings"
)

// pageWeight ends a page early, so that large rows cannot exhaust memory. A row grows with its object.
const pageWeight = 4 << 20

// Query asks for one page of a listing.
type Query struct {
	Prefix, Delimiter string
	After             string // a key or a common prefix
	AfterID           string // a version or upload of After; if empty, all of them are skipped
	Max               int    // items and common prefixes together
}

// Page is a part of a listing. Its cost depends on its length, and not on what it leaves out.
// It may be truncated before it has Max items.
type Page[T any] struct {
	Items     []T
	Prefixes  []string
	Truncated bool
	Next      Query // asks for the following page, if Truncated

	weight int
}

type item interface {
	position() (key string)
	weight() int // about the bytes of its row
}

func (o *Object) position() string { return o.Key }
func (u *Upload) position() string { return u.Key }

func (o *Object) weight() int {
	return len(o.Key) + len(o.extents) + 64*len(o.Chunks) + o.Attributes.weight()
}
func (u *Upload) weight() int { return len(u.Key) + u.Attributes.weight() }

func (a Attributes) weight() (n int) {
	for _, pairs := range [][]Pair{a.Headers, a.Tags} {
		for _, p := range pairs {
			n += len(p.Name) + len(p.Value)
		}
	}
	for _, g := range a.ACL.Grants {
		n += len(g.User)
	}
	return n
}

// List lists the current objects.
func (b *Bucket) List(q Query) (Page[*Object], error) {
	return list(q, b.objects(q.from()), b.objects, func(*Object) string { return "" })
}

// from returns the least key that may follow After.
func (q Query) from() string {
	if q.After == "" {
		return q.Prefix
	}
	return max(q.Prefix, q.After+"\x00")
}

// within reports whether the page begins among the versions or uploads of After.
func (q Query) within() bool { return q.AfterID != "" && q.After >= q.Prefix }

// Versions lists all versions and delete markers, those of each key newest first.
func (b *Bucket) Versions(q Query) (Page[*Object], error) {
	seek := func(from string) iter.Seq2[*Object, error] { return b.versions(from, newest) }
	start := seek(q.from())
	if q.within() {
		sequence, err := b.sequenceOf(q.After, VersionID(q.AfterID))
		if err != nil {
			return Page[*Object]{}, err
		}
		start = b.versions(q.After, max(sequence, 1)-1)
	}
	return list(q, start, seek, func(o *Object) string { return string(o.Version()) })
}

// sequenceOf says where a version is or was. A null version that has gone has left no trace, so the listing
// then repeats the key's versions and omits none.
func (b *Bucket) sequenceOf(key string, id VersionID) (uint64, error) {
	if id != Null {
		return id.sequence()
	}
	o, err := b.Object(key, id)
	if err == nil {
		return o.sequence, nil
	} else if Missing(err) {
		return newest, nil
	}
	return 0, err
}

// Uploads lists the unfinished uploads, those of each key oldest first.
func (b *Bucket) Uploads(q Query) (Page[*Upload], error) {
	seek := func(from string) iter.Seq2[*Upload, error] { return b.uploads(from, "") }
	start := seek(q.from())
	if q.within() {
		id, err := ParseUploadID(q.AfterID)
		if err != nil {
			return Page[*Upload]{}, err
		}
		start = b.uploads(q.After, id+"\x00")
	}
	return list(q, start, seek, func(u *Upload) string { return u.ID.String() })
}

// list fills a page from items, and seeks past each common prefix.
func list[T item](q Query, items iter.Seq2[T, error], seek func(string) iter.Seq2[T, error], id func(T) string) (Page[T], error) {
	p := Page[T]{Next: q}
	for q.Max > 0 {
		common, err := fill(&p, q, items)
		if err != nil {
			return Page[T]{}, err
		}
		if common == "" {
			break
		}
		items = seek(common + beyond)
	}
	if n := len(p.Items); p.Truncated {
		if p.Next.AfterID = ""; n > 0 && p.Items[n-1].position() == p.Next.After {
			p.Next.AfterID = id(p.Items[n-1])
		}
	}
	return p, nil
}

// fill adds items up to the next common prefix, which it adds and returns. It returns "" at the page's end.
func fill[T item](p *Page[T], q Query, items iter.Seq2[T, error]) (common string, err error) {
	for it, err := range items {
		if err != nil {
			return "", err
		}
		key := it.position()
		if !strings.HasPrefix(key, q.Prefix) {
			break
		}
		if i := strings.Index(key[len(q.Prefix):], q.Delimiter); q.Delimiter != "" && i >= 0 {
			if common = key[:len(q.Prefix)+i+len(q.Delimiter)]; common <= q.After {
				return common, nil
			}
		}
		if p.Truncated = len(p.Items)+len(p.Prefixes) == q.Max || p.weight >= pageWeight; p.Truncated {
			break
		}
		if common != "" {
			p.Prefixes, p.Next.After = append(p.Prefixes, common), common
			return common, nil
		}
		p.Items, p.Next.After, p.weight = append(p.Items, it), key, p.weight+it.weight()
	}
	return "", nil
}
