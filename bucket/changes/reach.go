package changes

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"holdfast/bucket"
	"holdfast/bucket/table"
	"holdfast/internal/prose"
	"holdfast/internal/typed"
)

// This file holds the rule of what a choice of access keys takes, and what it leaves of their holders' work.

// ErrTwoKeys says that a name does not tell which access key is meant.
var ErrTwoKeys = errors.New("more than one access key has had the name")

// mostNamed limits the keys that one refusal lists.
const mostNamed = 10

// Reach is what the changes since a span's beginning tell about a Choice of keys.
type Reach struct {
	Keys    []KeyUse         // of the file, that have changed any bucket, by their first change
	Idle    []string         // those of the Choice's keys that match no change
	Derived map[string]int64 // by the parent's ID: changes in the span by derived keys that are not chosen
	Outside []Outside        // where chosen and derived keys have made changes in the span, beyond the Place

	// Changes by lifecycle rules that are not chosen, and follow a chosen change of the rules or of an object's tags.
	Expired, ExpiredLater int64 // in the span, and after it
}

// KeyUse says when a key of the file has made changes.
type KeyUse struct {
	table.Author
	First, Last time.Time
}

func (k KeyUse) text() string {
	return fmt.Sprintf("%s made changes from %s to %s", k.ID, typed.FormatTime(k.First), typed.FormatTime(k.Last))
}

// Outside is a bucket with changes by chosen keys, or else by keys that were derived from the ID Parent.
type Outside struct{ Bucket, Parent string }

// survey gathers a Reach. Its memory grows with the keys of the file and the buckets, and not with the derived keys.
type survey struct {
	Choice
	place   Place
	reach   Reach
	keys    map[table.Author]*KeyUse
	parents map[string]*KeyUse // by ID: when the keys that were derived from it have made changes
	matched map[string]bool
	outside map[Outside]bool
	steers  bool // a chosen change has altered what lifecycle rules remove
}

func newSurvey(p Place, c Choice) *survey {
	return &survey{
		Choice: c, place: p, reach: Reach{Derived: map[string]int64{}},
		keys: map[table.Author]*KeyUse{}, parents: map[string]*KeyUse{}, matched: map[string]bool{}, outside: map[Outside]bool{},
	}
}

// parentOf returns the ID from which an author's key was derived, or "". A derived ID adds four fields to its parent's.
func parentOf(a table.Author) string {
	const added = 4
	if a.Name != "" {
		return ""
	}
	fields := strings.Split(a.ID, ".")
	return strings.Join(fields[:max(0, len(fields)-added)], ".")
}

// written takes each row that a transaction has changed anywhere in the table.
func (s *survey) written(at time.Time, by table.Author, key []byte, selected bool) {
	if by.Name != "" {
		if s.keys[by] == nil {
			s.keys[by] = &KeyUse{Author: by, First: at}
		}
		s.keys[by].Last = at
	} else if parent := parentOf(by); parent != "" {
		if s.parents[parent] == nil {
			s.parents[parent] = &KeyUse{Author: table.Author{ID: parent}, First: at}
		}
		s.parents[parent].Last = at
	}
	isGateways := by.ID == "" || by.ID == table.ByLifecycle || by.ID == table.ByRewind
	chosen := s.has(Stamp{at, by})
	if isGateways || !s.spans(at) || !chosen && by.Name != "" {
		return
	}
	subject, ok := bucket.SubjectOf(key)
	inside := selected && (s.place.whole() || !subject.Setting)
	switch {
	case !ok || inside || bucket.IsVainDeletion(key):
	case chosen:
		s.outside[Outside{Bucket: subject.Bucket}] = true
	default:
		s.outside[Outside{subject.Bucket, parentOf(by)}] = true
	}
}

// add takes each change in the Place.
func (s *survey) add(e event) {
	if e.isVain() {
		return
	}
	expires := e.Author.ID == table.ByLifecycle && s.steers
	switch inSpan := s.spans(e.Time); {
	case s.has(e.Stamp):
		for _, key := range s.Keys {
			s.matched[key] = s.matched[key] || names(key, e.Author)
		}
		s.steers = s.steers || steersLifecycle(e)
	case expires && inSpan:
		s.reach.Expired++
	case expires:
		s.reach.ExpiredLater++
	case inSpan && parentOf(e.Author) != "":
		s.reach.Derived[parentOf(e.Author)]++
	}
}

// steersLifecycle is true for a change of the rules, and for one of metadata, since rules can select by tags.
func steersLifecycle(e event) bool {
	if e.subject.Setting {
		return e.subject.Key == string(bucket.Lifecycle)
	}
	change, err := Describe(e.subject, e.rows...)
	return err == nil && change.Kind == Metadata
}

// result may return ErrTwoKeys.
//
// SPEC: A name is refused if the changes that the rewind reads show it with two IDs, in any bucket.
// So is that of a present key whose changes follow those of keys derived from a removed key of unknown name.
func (s *survey) result() (Reach, error) {
	r := s.reach
	for _, use := range s.keys {
		r.Keys = append(r.Keys, *use)
	}
	slices.SortFunc(r.Keys, func(a, b KeyUse) int { return a.First.Compare(b.First) })
	r.Outside = slices.Collect(maps.Keys(s.outside))
	for _, key := range s.Keys {
		if !s.matched[key] {
			r.Idle = append(r.Idle, key)
		}
		uses := slices.DeleteFunc(slices.Clone(r.Keys), func(k KeyUse) bool { return k.Name != key })
		if len(uses) > 1 {
			return r, fmt.Errorf("%w %s: %s", ErrTwoKeys, key, listUses(uses))
		}
		if len(uses) == 1 && s.matched[key] {
			if earlier := s.forerunners(uses[0], r.Keys); len(earlier) > 0 {
				return r, fmt.Errorf("%w %s, it seems: %s; before that, keys derived from a removed key of unknown name were at work: %s",
					ErrTwoKeys, key, uses[0].text(), listUses(earlier))
			}
		}
	}
	return r, nil
}

// forerunners returns the derived keys, as ID.*, whose parents may have had the name of a present key before it.
// No change records such a parent's name. It has left the file, and did not work beside the present key.
func (s *survey) forerunners(of KeyUse, named []KeyUse) (all []KeyUse) {
	if !slices.Contains(s.Present, of.Author) {
		return nil
	}
	known := map[string]bool{}
	for _, k := range s.Present {
		known[k.ID] = true
	}
	for _, k := range named {
		known[k.ID] = true
	}
	for _, id := range slices.Sorted(maps.Keys(s.parents)) {
		if use := *s.parents[id]; !known[id] && !use.Last.After(of.First) {
			use.ID += ".*"
			all = append(all, use)
		}
	}
	return all
}

func listUses(all []KeyUse) string {
	var texts []string
	for _, k := range all[:min(len(all), mostNamed)] {
		texts = append(texts, k.text())
	}
	return strings.Join(texts, "; ") + prose.Mark(len(all) > mostNamed, "; and later ones")
}

// Left is what the holders of the chosen keys may also have done in the span.
type Left struct {
	Derived []DerivedWork // by the parent's ID
	Buckets []string      // with changes beyond the Place, in order
}

// DerivedWork counts the changes in the Place by the keys that were derived from one ID. They may all be elsewhere.
type DerivedWork struct {
	Parent  string
	Changes int64
	Unsure  bool // the parent's name is unknown, so it may be a chosen one
}

// Left takes the keys that the file has now, since a parent need not have made a change itself.
func (r Reach) Left(c Choice, present []table.Author) (left Left) {
	known := slices.Clone(present)
	for _, k := range r.Keys {
		known = append(known, k.Author)
	}
	parents, buckets := map[string]int64{}, map[string]bool{}
	maps.Copy(parents, r.Derived)
	for _, o := range r.Outside {
		if _, counted := parents[o.Parent]; !counted && o.Parent != "" {
			parents[o.Parent] = 0
		}
		chosen, _ := c.mayMean(o.Parent, known)
		if o.Parent == "" || chosen {
			buckets[o.Bucket] = true
		}
	}
	for _, parent := range slices.Sorted(maps.Keys(parents)) {
		if chosen, unsure := c.mayMean(parent, known); chosen || unsure && parents[parent] > 0 {
			left.Derived = append(left.Derived, DerivedWork{parent, parents[parent], unsure})
		}
	}
	left.Buckets = slices.Sorted(maps.Keys(buckets))
	return left
}

// mayMean reports whether the Choice has the key with an ID, or whether that key's name is unknown and may be a chosen one.
func (c Choice) mayMean(id string, known []table.Author) (chosen, unsure bool) {
	parent := table.Author{ID: id}
	if i := slices.IndexFunc(known, func(a table.Author) bool { return a.ID == id }); i >= 0 {
		parent = known[i]
	}
	if slices.ContainsFunc(c.Keys, func(key string) bool { return names(key, parent) }) {
		return true, false
	}
	mayBeName := func(key string) bool {
		isID := slices.ContainsFunc(known, func(a table.Author) bool { return a.ID == key })
		isDerived := parentOf(table.Author{ID: key}) != ""
		return !isID && !isDerived && !strings.HasPrefix(key, ":") && !strings.HasSuffix(key, "*")
	}
	return false, parent.Name == "" && slices.ContainsFunc(c.Keys, mayBeName)
}
