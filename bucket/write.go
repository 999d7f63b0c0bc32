package bucket

import (
	"strings"
	"time"
)

// Condition is what must hold of the version that a write replaces or deletes. The zero value always holds.
type Condition struct {
	IfMatch, IfNoneMatch string    // lists of ETags, or *
	Modified             time.Time // compared in whole seconds
	Size                 *int64
}

// Matches reports whether a list of ETags, as HTTP writes it, names the ETag. Quotes may be left out.
func (t ETag) Matches(list string) bool {
	own := t.String()
	for item := range strings.SplitSeq(list, ",") {
		if item = strings.TrimSpace(item); item == "*" || strings.Trim(item, `"`) == own {
			return true
		}
	}
	return false
}

// holds judges a version. A delete marker matches nothing.
func (c Condition) holds(o *Object) bool {
	if o.Marker {
		return c == Condition{IfNoneMatch: c.IfNoneMatch}
	}
	return (c.IfMatch == "" || o.ETag.Matches(c.IfMatch)) && (c.IfNoneMatch == "" || !o.ETag.Matches(c.IfNoneMatch)) &&
		(c.Modified.IsZero() || c.Modified.Unix() == o.Modified.Unix()) && (c.Size == nil || *c.Size == o.Size)
}

// allowsWrite says why a write must not replace a key's latest version, which may be nil.
func (c Condition) allowsWrite(latest *Object) error {
	isAbsent := latest == nil || latest.Marker
	switch {
	case c.IfMatch != "" && isAbsent:
		return ErrNoKey
	case latest != nil && !c.holds(latest):
		return ErrCondition
	}
	return nil
}

// Put makes o the latest version of its key. It reads Key, Digest, Attributes and Chunks, and sets the rest.
// IfMatch on a key without an object gives ErrNoKey.
func (e *Editor) Put(o *Object, c Condition) error {
	o.Marker, o.upload, o.extents = false, "", ""
	return e.putIf(o, c)
}

func (e *Editor) putIf(o *Object, c Condition) error {
	if !ValidKey(o.Key) {
		return ErrKey
	}
	if err := e.Admits(o.Lock); err != nil {
		return err
	}
	latest, err := e.latest(o.Key)
	if err != nil {
		return err
	}
	if err := c.allowsWrite(latest); err != nil {
		return err
	}
	if o.Lock.Mode == NoMode && e.Default.Mode != NoMode {
		o.Lock.Mode, o.Lock.Until = e.Default.Mode, e.Default.Until(e.Now())
	}
	return e.push(o, latest)
}

// push puts a version on top of the latest one, if any. A null version replaces the key's null version.
func (e *Editor) push(o, latest *Object) error {
	o.Bucket, o.Modified, o.Replaced = e.Name, e.Now(), time.Time{}
	o.sequence, o.null = e.tx.Number(), e.Versioning != Versioned
	if latest != nil {
		o.sequence = max(o.sequence, latest.sequence+1)
	}
	if o.null {
		old, err := e.nullVersion(o.Key, latest)
		if err == nil && old != nil {
			err = e.drop(old, false)
		}
		if err != nil {
			return err
		}
		if old == latest {
			latest = nil
		}
	}
	if latest != nil {
		e.refile(latest, o.Modified)
	}
	e.file(o)
	return nil
}

// drop is the one place where a version ceases to exist.
func (e *Editor) drop(o *Object, bypass bool) error {
	if o.Lock.protects(e.Now(), bypass) {
		return ErrLocked
	}
	e.unfile(o)
	for x := range o.Extents() {
		e.delete(e.partKey(o.upload, x.Number))
	}
	return nil
}

// Deletion says what to delete.
type Deletion struct {
	Key     string
	Version VersionID // if empty, a bucket with versioning gets a delete marker
	If      Condition
	Bypass  bool   // of governance mode
	By      string // the owner of a new marker
	Noted   bool   // if there is nothing to delete, the transaction still records the attempt, for a later rewind
}

// Delete returns the marker that it has added or the version that it has removed, and nil if there was
// nothing to delete. IfMatch then gives ErrNoKey or ErrNoVersion, so that only one of two such deletions succeeds.
func (e *Editor) Delete(d Deletion) (*Object, error) {
	o, err := e.Object(d.Key, d.Version)
	switch {
	case err != nil && !Missing(err):
		return nil, err
	case o == nil && d.If.IfMatch != "": // as at Amazon, a condition on the size or the time alone holds
		return nil, err
	case o != nil && !d.If.holds(o):
		return nil, ErrCondition
	case d.Version == "" && e.Versioning != Unversioned && (o != nil || d.If == Condition{}):
		marker := &Object{Key: d.Key, Marker: true, Attributes: Attributes{ACL: ACL{Owner: d.By}}}
		return marker, e.push(marker, o)
	case o == nil:
		if d.Noted {
			e.delete(e.historyKey(d.Key, newest))
		}
		return nil, nil
	}
	if err := e.drop(o, d.Bypass); err != nil {
		return nil, err
	}
	if !o.Latest() || e.Versioning == Unversioned {
		return o, nil
	}
	previous, found, err := first(e.history(o.Key))
	if found {
		e.refile(previous, time.Time{})
	}
	return o, err
}
