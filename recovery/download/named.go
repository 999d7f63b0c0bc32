package download

import (
	"context"
	"maps"
	"slices"
	"time"

	"holdfast/offsite/layout"
)

// This file holds the exception to Config.AsOf. Ceph before release 18 shows the last renewal of a lock as the time
// of the upload, once another version or a delete marker covers the object.
//
// A file that an earlier upload names by its hash counts whatever its own time.

// maxLater is how many names are remembered of the uploads that are left out.
const maxLater = maxVersions / 4

// leaveOut remembers the oldest version of a name that is later than the time that was asked for.
func (s *stored) leaveOut(o layout.Object, v version) {
	known, isKnown := s.later[o]
	if isKnown && v.uploaded < known.uploaded || !isKnown && len(s.later) < maxLater {
		s.later[o] = v
	}
}

// recall takes a name back in that has only later versions, and reports whether it did.
func (s *stored) recall(o layout.Object, asOf time.Time) bool {
	v, isLater := s.later[o]
	if !isLater || len(s.versions[o]) > 0 {
		return false
	}
	v.uploaded = asOf.UnixNano() // at the latest
	s.versions[o] = []version{v}
	return true
}

// takeNamed adds the entries before the verified ones, and the rows of their segments. It is called after takeLedger.
func (c *Copy) takeNamed(ctx context.Context, k *check) error {
	s := c.of(c.Vault)
	for _, id := range slices.Collect(maps.Values(c.prevs)) {
		for ; s.recall(layout.Object{Kind: layout.Entry, ID: id}, c.cfg.AsOf); id = c.prevs[id] {
			o := layout.Object{Kind: layout.Entry, ID: id}
			if _, err := c.take(ctx, c.Vault, o, func(content []byte) bool { return c.admit(k, o, content) }); err != nil {
				return err
			}
		}
	}
	for id, segment := range c.segments {
		for row := range segment.rows {
			s.recall(layout.Object{Kind: layout.Shard, ID: id, Number: row}, c.cfg.AsOf)
		}
	}
	s.later = nil
	return nil
}
