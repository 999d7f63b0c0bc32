package bucket

import (
	"encoding/xml"
	"fmt"
	"slices"
	"strings"
	"time"
)

// Rules is the Lifecycle document.
type Rules struct {
	XMLName xml.Name `xml:"LifecycleConfiguration"`
	Rules   []Rule   `xml:"Rule"`
}

// Rule says when versions and unfinished uploads are removed. Its fields are those of S3.
type Rule struct {
	ID         string
	Prefix     *string
	Filter     *Filter
	Status     string // Enabled or Disabled
	Expiration *struct {
		Days                      *int
		Date                      *time.Time
		ExpiredObjectDeleteMarker *bool
	}
	NoncurrentVersionExpiration *struct {
		NoncurrentDays          int
		NewerNoncurrentVersions int `xml:",omitempty"`
	}
	AbortIncompleteMultipartUpload *struct{ DaysAfterInitiation int }
}

// Filter selects the versions that meet all of its terms.
type Filter struct {
	Terms
	And *Terms
}

// Terms are the conditions of a filter.
type Terms struct {
	Prefix                *string
	Tags                  []Tag `xml:"Tag"`
	ObjectSizeGreaterThan *int64
	ObjectSizeLessThan    *int64
}

// Tag is a tag as S3's XML has it.
type Tag struct{ Key, Value string }

// Terms returns the conditions of the rule, in whichever of S3's three places they stand.
func (r Rule) Terms() Terms {
	switch {
	case r.Filter == nil:
		return Terms{Prefix: r.Prefix}
	case r.Filter.And != nil:
		return *r.Filter.And
	}
	return r.Filter.Terms
}

func (t Terms) prefix() string {
	if t.Prefix == nil {
		return ""
	}
	return *t.Prefix
}

func (t Terms) selects(o *Object) bool {
	for _, tag := range t.Tags {
		if !slices.Contains(o.Tags, Pair{tag.Key, tag.Value}) {
			return false
		}
	}
	return strings.HasPrefix(o.Key, t.prefix()) &&
		(t.ObjectSizeGreaterThan == nil || o.Size > *t.ObjectSizeGreaterThan) &&
		(t.ObjectSizeLessThan == nil || o.Size < *t.ObjectSizeLessThan)
}

// rules returns the enabled rules.
func (b *Bucket) rules() ([]Rule, error) {
	text, err := b.Document(Lifecycle)
	if err != nil || text == nil {
		return nil, err
	}
	var all Rules
	if err := xml.Unmarshal(text, &all); err != nil {
		return nil, fmt.Errorf("read the lifecycle of %s: %w: %w", b.Name, ErrFormat, err)
	}
	return slices.DeleteFunc(all.Rules, func(r Rule) bool { return r.Status != "Enabled" }), nil
}

// daysAfter rounds up to midnight UTC.
func daysAfter(since time.Time, days int) time.Time {
	const day = 24 * time.Hour
	return since.UTC().AddDate(0, 0, days).Add(day - 1).Truncate(day)
}

func elapsed(since time.Time, days int, now time.Time) bool {
	return !now.Before(daysAfter(since, days))
}

// Schedule is a bucket's enabled rules.
type Schedule []Rule

// Schedule returns the rules that Expire applies.
func (b *Bucket) Schedule() (Schedule, error) { return b.rules() }

// Due returns from when the rules remove a current object, if they ever do.
func (s Schedule) Due(o *Object) (first time.Time, expires bool) {
	sooner := func(at time.Time) {
		if !expires || at.Before(first) {
			first, expires = at, true
		}
	}
	for _, r := range s {
		x := r.Expiration
		if x == nil || !r.Terms().selects(o) {
			continue
		}
		if x.Days != nil {
			sooner(daysAfter(o.Modified, *x.Days))
		}
		if x.Date != nil {
			sooner(*x.Date)
		}
	}
	return first, expires
}

// expires reports whether one of the rules removes a version now. What it reads does not grow with their number.
func (b *Bucket) expires(rules []Rule, o *Object, now time.Time) (bool, error) {
	if !o.Latest() {
		newer, due := outlived(rules, o, now)
		if !due || o.Lock.protects(now, false) {
			return false, nil
		}
		return b.behind(o, newer)
	}
	if due := slices.ContainsFunc(rules, func(r Rule) bool { return r.ends(o, now) }); !due || !o.Marker {
		return due, nil
	}
	// A marker stays while it hides a version.
	older := scan(b.view, b.escaped(historyRow, o.Key), append(b.place(o), 0), b.decodeHistory)
	_, hides, err := first(older)
	return !hides && err == nil, err
}

// ends reports whether the rule's expiration applies to the latest version of a key.
func (r Rule) ends(o *Object, now time.Time) bool {
	if due, expires := (Schedule{r}).Due(o); expires && !now.Before(due) {
		return true
	}
	x := r.Expiration
	return o.Marker && x != nil && x.ExpiredObjectDeleteMarker != nil && *x.ExpiredObjectDeleteMarker && r.Terms().selects(o)
}

// outlived reports whether a rule finds an old version old enough, and the fewest newer ones that such a rule asks for.
func outlived(rules []Rule, o *Object, now time.Time) (newer int, due bool) {
	for _, r := range rules {
		old := r.NoncurrentVersionExpiration
		if old != nil && (!due || old.NewerNoncurrentVersions < newer) && r.Terms().selects(o) && elapsed(o.Replaced, old.NoncurrentDays, now) {
			newer, due = old.NewerNoncurrentVersions, true
		}
	}
	return newer, due
}

// behind reports whether at least n versions that are not the latest are newer than o.
func (b *Bucket) behind(o *Object, n int) (bool, error) {
	for newer, err := range b.history(o.Key) {
		if err != nil {
			return false, err
		}
		if n == 0 || newer.sequence <= o.sequence {
			break
		}
		if !newer.Latest() {
			n--
		}
	}
	return n == 0, nil
}

func (r Rule) aborts(u *Upload, now time.Time) bool {
	a := r.AbortIncompleteMultipartUpload
	return a != nil && strings.HasPrefix(u.Key, r.Terms().prefix()) && elapsed(u.Began, a.DaysAfterInitiation, now)
}
