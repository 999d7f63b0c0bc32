package bucket

import (
	"iter"
	"math"
	"strings"

	"holdfast/bucket/table"
)

// Usage says what the keys below a prefix hold. Its three sizes together are what a quota counts.
type Usage struct {
	Prefix                string
	Objects, Bytes        int64 // the current objects
	OldVersions, OldBytes int64
	Markers               int64
	Uploads, UploadBytes  int64 // unfinished ones
}

func (u *Usage) add(o Usage) {
	u.Objects, u.OldVersions, u.Markers, u.Uploads = u.Objects+o.Objects, u.OldVersions+o.OldVersions, u.Markers+o.Markers, u.Uploads+o.Uploads
	u.Bytes, u.OldBytes, u.UploadBytes = u.Bytes+o.Bytes, u.OldBytes+o.OldBytes, u.UploadBytes+o.UploadBytes
}

func (o *Object) usage() Usage {
	switch {
	case o.Marker:
		return Usage{Prefix: o.Key, Markers: 1}
	case o.Latest():
		return Usage{Prefix: o.Key, Objects: 1, Bytes: o.Size}
	}
	return Usage{Prefix: o.Key, OldVersions: 1, OldBytes: o.Size}
}

// Usage calls f for a prefix, and for those that go on from it to one of the next depth slashes. Each comes after the
// longer ones that it includes, as in du. Memory does not grow with their number.
func (b *Bucket) Usage(prefix string, depth int, f func(Usage) error) error {
	open := []Usage{{Prefix: prefix}}
	leave := func(key string) (err error) {
		for n := len(open) - 1; err == nil && n > 0 && !strings.HasPrefix(key, open[n].Prefix); n-- {
			open[n-1].add(open[n])
			err, open = f(open[n]), open[:n]
		}
		return err
	}
	err := b.eachItem(prefix, func(item Usage) error {
		err := leave(item.Prefix)
		for len(open) <= depth {
			from := len(open[len(open)-1].Prefix)
			slash := strings.IndexByte(item.Prefix[from:], '/')
			if slash < 0 {
				break
			}
			open = append(open, Usage{Prefix: item.Prefix[:from+slash+1]})
		}
		open[len(open)-1].add(item)
		return err
	})
	if err == nil {
		err = leave("")
	}
	if err != nil {
		return err
	}
	return f(open[0])
}

// eachItem calls f for each version and upload below a prefix, in the order of their keys. Prefix is the key.
func (b *Bucket) eachItem(prefix string, f func(Usage) error) error {
	next, stop := iter.Pull2(b.uploads(prefix, ""))
	defer stop()
	u, failure, more := next()
	uploadsBefore := func(key string) error {
		for ; more && failure == nil && u.Key < key; u, failure, more = next() {
			item := Usage{Prefix: u.Key, Uploads: 1}
			for p, err := range b.Parts(u.ID, 0) {
				if item.UploadBytes += p.Size; err != nil {
					return err
				}
			}
			if err := f(item); err != nil {
				return err
			}
		}
		return failure
	}
	for o, err := range b.versions(prefix, newest) {
		if err == nil && !strings.HasPrefix(o.Key, prefix) {
			break
		}
		if err == nil {
			err = uploadsBefore(o.Key)
		}
		if err == nil {
			err = f(o.usage())
		}
		if err != nil {
			return err
		}
	}
	return uploadsBefore(prefix + beyond)
}

// Room returns how large a new version of a key may be under the bucket's quota. With an upload's ID it does so for
// that part. What the write would replace counts as free.
func (b *Bucket) Room(key string, id UploadID, part int) (int64, error) {
	q, err := table.QuotaOf(b.view, Prefix(b.Name))
	if q == nil {
		return math.MaxInt64, err
	}
	freed, err := b.Replaces(key, id, part)
	return q.Room() + freed, err
}

// Replaces returns the bytes that a new version of a key, or a part of an upload, would free.
func (b *Bucket) Replaces(key string, id UploadID, part int) (int64, error) {
	if id != "" {
		old, _, err := b.view.Get(b.partKey(id, part))
		return sizeOf(old.Chunks), err
	}
	old, err := b.Object(key, Null)
	if err == nil && b.Versioning != Versioned {
		return old.Size, nil
	} else if Missing(err) {
		err = nil
	}
	return 0, err
}
