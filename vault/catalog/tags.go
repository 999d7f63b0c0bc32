package catalog

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/typed"
	"holdfast/ledger"
	"holdfast/snapshot"
	"holdfast/vault/replica/history"
)

// This file holds the rule of which tags a snapshot has.

// ErrTagsUnknown says that a tag record cannot be read.
var ErrTagsUnknown = errors.New("tags may be out of date")

// Doubt returns an ErrTagsUnknown if the record cannot be read.
func (r TagRecord) Doubt() error {
	if r.Closed == nil {
		return nil
	}
	return fmt.Errorf("%w: tag record %.8s of device %s cannot be read: %s", ErrTagsUnknown, r.Link.CID.Hex(), r.Device, r.Closed.Error())
}

// tagged is what a change names. The lane is part of it, since a thief's snapshot can claim any original.
type tagged struct {
	original string
	lane     ident.PublicKey
}

// tagChange is one change of a record.
type tagChange struct {
	*snapshot.Retag
	record *TagRecord
	turn   int
}

// tagger is a device that has written records.
type tagger struct {
	full, wasFull, revoked bool
	lowered                time.Time // when it last lost its full rights; zero if unknown
	doubt                  error     // of its first record that cannot be read
}

// tagBook is all records, ready to be applied. The zero value changes nothing.
type tagBook struct {
	changes map[tagged][]tagChange
	taggers map[ident.PublicKey]*tagger
}

// tagBook reads the records, unless a list by this filter has no use for tags.
func (cat *Catalog) tagBook(ctx context.Context, f Filter) (tagBook, error) {
	if len(cat.Profile.Identities) == 0 || f.Brief && len(f.Tags) == 0 {
		return tagBook{}, nil
	}
	records, err := cat.TagRecords(ctx)
	if err != nil {
		return tagBook{}, err
	}
	b := tagBook{map[tagged][]tagChange{}, map[ident.PublicKey]*tagger{}}
	for turn, r := range records {
		lane := r.Link.Entry.Lane
		if b.taggers[lane] == nil {
			b.taggers[lane] = cat.taggerOf(ctx, lane)
		}
		if !b.taggers[lane].wasFull {
			continue
		}
		if by := b.taggers[lane]; by.doubt == nil && r.Closed != nil {
			by.doubt = r.Doubt()
			if _, told := cat.toldRecords.LoadOrStore(r.Link.CID, true); !told {
				cat.Warn("%v", by.doubt)
			}
		}
		for i, c := range r.Changes {
			key := tagged{c.Of, c.Lane}
			b.changes[key] = append(b.changes[key], tagChange{&r.Changes[i], &records[turn], turn})
		}
	}
	return b, nil
}

// taggerOf looks through earlier grants too: a device's tags must not vanish when its rights are lowered.
func (cat *Catalog) taggerOf(ctx context.Context, lane ident.PublicKey) *tagger {
	full := cat.History.Grants[lane].Rights == ledger.Full
	by := &tagger{full: full, wasFull: full, revoked: cat.History.Revoked[lane]}
	var next history.Link // the device's enrolment after l
	for _, l := range slices.Backward(cat.History.Lanes[cat.Charter().Owner]) {
		if by.wasFull || l.Entry.Kind != ledger.KindEnrol {
			continue
		}
		switch g, err := cat.grantIn(ctx, l); {
		case err != nil:
			by.wasFull, by.doubt = true, fmt.Errorf("%w: an enrolment cannot be read: %w", ErrTagsUnknown, err)
		case g.Device != lane:
		case g.Rights == ledger.Full:
			by.wasFull = true
		default:
			next = l
		}
	}
	if by.wasFull && !by.revoked && next.CID.Defined() {
		if err := cat.ProveTime(ctx, &next); err != nil {
			by.doubt = fmt.Errorf("%w: the time of an enrolment is unknown: %w", ErrTagsUnknown, err)
		}
		by.lowered = next.Time
	}
	return by
}

func (cat *Catalog) grantIn(ctx context.Context, enrolment history.Link) (ledger.Grant, error) {
	p, err := cat.Body(ctx, enrolment)
	if err != nil {
		return ledger.Grant{}, err
	}
	b, err := ledger.ParseEnrolBody(p)
	if err != nil {
		return ledger.Grant{}, err
	}
	return ledger.VerifyGrant(b.Grant, cat.Charter().Owner, cat.Vault())
}

// UpdateTags applies all tag records to snapshots that were opened or listed earlier.
func (cat *Catalog) UpdateTags(ctx context.Context, all []Snapshot) error {
	b, err := cat.tagBook(ctx, Filter{})
	for i := range all {
		b.apply(&all[i])
	}
	return err
}

// apply gives an open snapshot its present tags.
//
// SPEC: A record counts only if its device has or once had `full` rights. Of a revoked device only additions count.
// Of one whose rights were lowered, a removal counts only if it was certified before that, and on its own snapshots.
func (b tagBook) apply(s *Snapshot) {
	if len(b.taggers) == 0 || !s.Open {
		return
	}
	for _, by := range b.taggers {
		s.TagDoubt = cmp.Or(s.TagDoubt, by.doubt)
	}
	own, changes := s.tagLanes(), b.changesOf(s)
	if len(changes) == 0 {
		return
	}
	slices.SortStableFunc(changes, func(a, b tagChange) int { return cmp.Compare(a.turn, b.turn) })
	tags := newTagSet(s.Info.Tags)
	for _, c := range changes {
		lane := c.record.Link.Entry.Lane
		switch by, owns := b.taggers[lane], slices.Contains(own, lane); {
		case !by.revoked && (by.full || owns && c.record.at.Before(by.lowered)):
			tags.remove(c.removedFrom(s))
		case s.Info.Carried != nil: // it may have been carried while the removal counted
			tags.add(c.Remove)
		}
		tags.add(c.Add)
	}
	s.Info.Tags = tags.list()
}

// tagLanes returns the lanes under which records name a snapshot.
func (s Snapshot) tagLanes() []ident.PublicKey {
	own := []ident.PublicKey{s.Link.Entry.Lane}
	if c := s.Info.Carried; c != nil && !c.Lane.IsZero() && c.Lane != own[0] {
		own = append(own, c.Lane)
	}
	return own
}

func (b tagBook) changesOf(s *Snapshot) (changes []tagChange) {
	for _, lane := range s.tagLanes() {
		changes = append(changes, b.changes[tagged{s.Original(), lane}]...)
	}
	return slices.DeleteFunc(changes, func(c tagChange) bool { return c.Via != "" && c.Via != s.viaIn(c.Lane) })
}

// viaIn names the device for which one of tagLanes has carried a snapshot. It is empty for that lane's own.
func (s Snapshot) viaIn(lane ident.PublicKey) string {
	c := s.Info.Carried
	if c == nil {
		return ""
	}
	if behind := (author{other: c.Lane, via: c.Via}).behind(); lane == s.Link.Entry.Lane && behind != "" {
		return Via(behind)
	}
	return c.Via
}

// removedFrom returns the tags that the change takes from a snapshot, whose time has to be known if it is relayed.
//
// SPEC: If it has `carried.via`, a record that is older than it removes none of these.
func (c tagChange) removedFrom(s *Snapshot) []string {
	if !s.relayed() || !c.record.at.Before(s.Link.Time) {
		return c.Remove
	}
	rest := newTagSet(c.Remove)
	rest.remove(s.Info.Tags)
	return rest.list()
}

// relayed reports whether a snapshot has passed through lanes that it does not name. A tag may have been
// added again there, by a record that does not concern it.
func (s Snapshot) relayed() bool { return s.Info.Carried != nil && s.Info.Carried.Via != "" }

// tagSet keeps tags in the order in which they first came.
type tagSet struct {
	order []string
	has   map[string]bool // by typed.Name
}

func newTagSet(tags []string) *tagSet {
	set := &tagSet{has: map[string]bool{}}
	set.add(tags)
	return set
}

func (set *tagSet) add(tags []string) {
	for _, tag := range tags {
		name := typed.Name(tag)
		if _, known := set.has[name]; !known {
			set.order = append(set.order, tag)
		}
		set.has[name] = true
	}
}

func (set *tagSet) remove(tags []string) {
	for _, tag := range tags {
		if name := typed.Name(tag); set.has[name] {
			set.has[name] = false
		}
	}
}

func (set *tagSet) list() []string {
	return slices.DeleteFunc(slices.Clone(set.order), func(tag string) bool { return !set.has[typed.Name(tag)] })
}

// TagEdit is what is to happen to a snapshot's tags, in the order of the fields.
type TagEdit struct {
	Clear       bool
	Add, Remove []string
}

// On returns a snapshot's tags after the edit, and the change that leads to them.
func (e TagEdit) On(s Snapshot) ([]string, snapshot.Retag) {
	without := func(tags, these []string) []string {
		set := newTagSet(tags)
		set.remove(these)
		return set.list()
	}
	tags := e.Add
	if !e.Clear {
		tags = slices.Concat(s.Info.Tags, e.Add)
	}
	tags = without(tags, e.Remove)
	lane := s.Link.Entry.Lane
	return tags, snapshot.Retag{Of: s.Original(), Lane: lane, Via: s.viaIn(lane), Add: without(tags, s.Info.Tags), Remove: without(s.Info.Tags, tags)}
}
