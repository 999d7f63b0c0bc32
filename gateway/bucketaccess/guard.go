package bucketaccess

import (
	"bytes"
	"errors"
	"iter"

	"holdfast/bucket"
	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
)

// Guard limits one pass over the changes of a rewind in one bucket. It must be given the settings first.
type Guard struct {
	Closed Closed
	// Exposed counts the versions that come back under settings which the rewind leaves alone, and which let more
	// people in than those of the chosen time.
	Exposed int64

	name             string
	then, now, after State
	reopened         State // has the documents that the rewind would leave without a Guard
	present          *bucket.Bucket
}

// NewGuard takes a bucket at the chosen time and before the rewind. Present reads its objects, and is nil if it does not exist.
func NewGuard(name string, then, now State, present *bucket.Bucket) *Guard {
	return &Guard{name: name, then: then, now: now, after: now, reopened: now, present: present}
}

// guardOf returns the Guard between a bucket of the past and the present table.
func guardOf(past *bucket.Bucket, today table.View) (*Guard, error) {
	then, err := StateOf(past)
	if err != nil {
		return nil, err
	}
	present, err := openIfSound(today, past.Name)
	if err != nil {
		return nil, err
	}
	now, err := StateOf(present)
	return NewGuard(past.Name, then, now, present), err
}

// openIfSound returns nil for a bucket that is missing or garbage.
func openIfSound(v table.View, name string) (*bucket.Bucket, error) {
	b, err := bucket.Open(v, name)
	if errors.Is(err, bucket.ErrNoBucket) || errors.Is(err, bucket.ErrFormat) {
		return nil, nil
	}
	return b, err
}

// Limited yields the changes with the rows of Limit, and leaves out those that then change nothing. Nothing follows an error.
func (g *Guard) Limited(changes iter.Seq2[tablestore.Difference, error]) iter.Seq2[tablestore.Difference, error] {
	return func(yield func(tablestore.Difference, error) bool) {
		for d, err := range changes {
			if err == nil {
				d.Then, err = g.Limit(d)
			}
			if err != nil {
				yield(d, err)
				return
			}
			if d.Differs() && !yield(d, nil) {
				return
			}
		}
	}
}

// Limit returns the row that a rewind may write in place of d.Then. One without a key is deleted.
//
// SPEC: After a rewind, no one may read or write what he could not both before it and at the chosen time.
func (g *Guard) Limit(d tablestore.Difference) (table.Row, error) {
	name, isSetting := bucket.SettingOf(d.Key())
	switch {
	case !isSetting:
		return g.limitObject(d)
	case name == "":
		return g.limitSettings(d.Then)
	case name == bucket.Lifecycle && g.after.exists:
		return g.limitLifecycle(d.Then)
	case !bucket.SetsAccess(d.Key()), !g.after.exists: // a bucket that is removed takes its block along
		return d.Then, nil
	}
	row, err := g.limitDocument(name, d.Then)
	isClosed := !bytes.Equal(row.Value, d.Then.Value)
	if name == bucket.Policy {
		g.Closed.Policy = isClosed
	} else {
		g.Closed.Block = isClosed
	}
	return row, err
}

func (g *Guard) limitSettings(past table.Row) (table.Row, error) {
	then, err := bucket.AccessIn(past)
	g.after.exists = then != nil
	if then == nil {
		return past, err
	}
	var now *bucket.Access
	if g.now.exists {
		now = &g.now.access
	}
	g.after.access = bucketAccess(*then, now)
	g.Closed.ACL = !g.after.access.ACL.Equal(then.ACL)
	g.Closed.Grants = grantsBeyond(then.ACL, g.after.access.ACL)
	g.Closed.PublicACLs = g.after.access.IgnorePublic && !then.IgnorePublic
	return bucket.WithAccess(past, g.after.access)
}

func (g *Guard) limitObject(d tablestore.Difference) (table.Row, error) {
	then, err := bucket.AccessIn(d.Then)
	if then == nil {
		return d.Then, err
	}
	version, err := bucket.VersionIn(d.Then)
	if err != nil {
		return d.Then, err
	}
	if version != nil && version.Marker {
		return d.Then, nil
	}
	if version != nil && g.exposes(version, d.Now) {
		g.Exposed++
	}
	if g.sharesNothing(then.ACL) { // which spares most objects the search for their present versions
		return d.Then, nil
	}
	present, err := g.presentACLs(version, d.Now)
	if err != nil && !errors.Is(err, bucket.ErrFormat) { // garbage opens nothing
		return d.Then, err
	}
	acl := g.objectACL(then.ACL, present)
	if acl.Equal(then.ACL) {
		return d.Then, nil
	}
	g.Closed.Objects++
	if len(present) == 0 {
		g.Closed.Deleted++
	}
	return bucket.WithAccess(d.Then, bucket.Access{ACL: acl})
}

func (g *Guard) sharesNothing(acl bucket.ACL) bool {
	return !acl.Public() && g.objectACL(acl, nil).Equal(acl)
}

// presentACLs returns those that stand for a version now, or for an unfinished upload if that is nil.
func (g *Guard) presentACLs(version *bucket.Object, now table.Row) (all []bucket.ACL, _ error) {
	if version == nil {
		upload, err := bucket.AccessIn(now)
		if upload == nil {
			return nil, err
		}
		return []bucket.ACL{upload.ACL}, nil
	}
	if g.present == nil {
		return nil, nil
	}
	current, same, err := g.present.Counterparts(version)
	if err != nil {
		return nil, err
	}
	switch {
	case same != nil && !version.Current():
		return []bucket.ACL{same.ACL}, nil
	case current == nil: // a delete marker closes a key as a deletion does
		return nil, nil
	case same != nil:
		return []bucket.ACL{current.ACL, same.ACL}, nil
	}
	return []bucket.ACL{current.ACL}, nil
}

// exposes reports whether a version comes back into view of people who could not see it at the chosen time.
func (g *Guard) exposes(version *bucket.Object, now table.Row) bool {
	if !g.then.exists {
		return false
	}
	isPublished := version.Current() && g.after.published.Adds(version.Key, g.then.published)
	if !isPublished && !g.after.isWiderThan(g.then) {
		return false
	}
	there, err := bucket.VersionIn(now)
	return err != nil || there == nil || !bytes.Equal(there.Identity(), version.Identity())
}
