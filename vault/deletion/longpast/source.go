package longpast

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sort"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/vault/catalog"
	"holdfast/vault/replica/history"
	"holdfast/vault/segments"
)

// patience is how long a state may wait for its hold before that needs a person.
const patience = time.Hour

// Source is one device's snapshots of the same paths, or its commits of the buckets.
type Source struct {
	Lane ident.PublicKey
	ID   [16]byte
}

// SourceOf returns the source of an entry.
func SourceOf(l history.Link) Source { return Source{l.Entry.Lane, l.Entry.Source} }

// Lack is a month's first state that lacks its hold.
type Lack struct {
	State  history.Link
	Before history.Link // the last state before that month, or else State
	Until  time.Time
}

// Survey judges a vault's holds by its ledger, as of the last Sync.
type Survey struct {
	cat     *catalog.Catalog
	rule    Rule
	since   int64 // the number of the charter that has set the rule
	now     time.Time
	kept    map[ident.CID]ledger.Kept
	sources map[Source][]history.Link // oldest first; empty if the rule is off
}

// NewSurvey uses no network.
func NewSurvey(cat *catalog.Catalog) *Survey {
	s := &Survey{cat: cat, now: cat.Options.Now(), sources: map[Source][]history.Link{}}
	if s.rule, s.since = inForce(cat.Chain().Since(cat.Vault())); !s.rule.On() {
		return s
	}
	s.kept = cat.History.Kept()
	for _, lane := range cat.DeviceLanes() {
		for _, l := range cat.History.Lanes[lane] {
			counts := !cat.Releases.IsForgotten(l.CID) || s.kept[l.CID].Until > 0
			if counts && (l.MayBeBackup() || l.IsBucketCommit()) {
				s.sources[SourceOf(l)] = append(s.sources[SourceOf(l)], l)
			}
		}
	}
	return s
}

// Due returns the hold that a source lacks now, or nil.
func (s *Survey) Due(ctx context.Context, of Source) (*Lack, error) {
	recent, err := s.from(ctx, s.sources[of], Month(s.now))
	if err != nil || len(recent) == 0 {
		return nil, err
	}
	held, err := s.held(ctx, of)
	term := s.rule.Due(s.now, held)
	if err != nil || term == 0 {
		return nil, err
	}
	first, err := s.firstState(ctx, recent)
	if first == nil {
		return nil, err
	}
	earlier := slices.Clone(s.sources[of][:len(s.sources[of])-len(recent)])
	slices.Reverse(earlier)
	before, err := s.firstState(ctx, earlier)
	if err != nil {
		return nil, err
	}
	return &Lack{State: *first, Before: *cmp.Or(before, first), Until: term.End(first.Time)}, nil
}

// Overdue reports whether a source lacks a hold that its device has had time to make.
func (s *Survey) Overdue(ctx context.Context, of Source) (bool, error) {
	lack, err := s.Due(ctx, of)
	if lack == nil {
		return false, err
	}
	underRule := slices.DeleteFunc(slices.Clone(s.sources[of]), func(l history.Link) bool {
		return l.Entry.Height < lack.State.Entry.Height || s.cat.Chain().Under(of.Lane, l.Entry.Height).Number < s.since
	})
	chance, err := s.firstState(ctx, underRule)
	return chance != nil && s.now.Sub(chance.Time) > patience, err
}

// Backups returns the sources of snapshots whose devices are not revoked.
func (s *Survey) Backups() []Source {
	return slices.DeleteFunc(slices.Collect(maps.Keys(s.sources)), func(of Source) bool {
		return of.ID == history.BucketSource() || s.cat.History.Revoked[of.Lane]
	})
}

// IsNew reports whether a source has nothing from before this month.
func (s *Survey) IsNew(ctx context.Context, of Source) (bool, error) {
	recent, err := s.from(ctx, s.sources[of], Month(s.now))
	return len(recent) == len(s.sources[of]), err
}

// from returns the entries that were certified from a time on. Each time may cost a fetch, so it reads few.
func (s *Survey) from(ctx context.Context, all []history.Link, since time.Time) (_ []history.Link, err error) {
	first := sort.Search(len(all), func(i int) bool {
		err = cmp.Or(err, s.cat.ProveTime(ctx, &all[i]))
		return !all[i].Time.Before(since)
	})
	return all[first:], err
}

// held returns this year's held states of a source.
func (s *Survey) held(ctx context.Context, of Source) (held []Held, _ error) {
	recent, err := s.from(ctx, s.sources[of], Year(s.now))
	if err != nil {
		return nil, err
	}
	for _, l := range recent {
		until := ledger.Time(s.kept[l.CID].Until)
		if !until.After(s.now) {
			continue
		}
		if ok, err := s.isState(ctx, &l); err != nil {
			return nil, err
		} else if ok {
			held = append(held, Held{l.Time, until})
		}
	}
	return held, nil
}

// firstState returns nil if none of the entries is a state that can still be held.
func (s *Survey) firstState(ctx context.Context, all []history.Link) (*history.Link, error) {
	for _, l := range all {
		if s.cat.Releases.IsForgotten(l.CID) {
			continue
		}
		if ok, err := s.isState(ctx, &l); err != nil {
			return nil, err
		} else if ok {
			return &l, nil
		}
	}
	return nil, nil
}

// isState reports whether an entry shows its whole source as it was at the certified time, which it fills in.
// A checkpoint does not, and neither does a copy of an older snapshot.
func (s *Survey) isState(ctx context.Context, l *history.Link) (bool, error) {
	if partial, err := segments.IsPartial(ctx, s.cat.Replica, *l); err != nil || partial {
		return false, err
	}
	if !l.IsBucketCommit() {
		if snap, err := s.cat.Open(ctx, *l); err != nil || snap.Info.Carried != nil || snap.Info.Object.Defined() {
			return false, err
		}
	}
	return true, s.cat.ProveTime(ctx, l)
}
