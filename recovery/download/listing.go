package download

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/typed"
	"holdfast/offsite/layout"
	"holdfast/offsite/remote"
	"holdfast/recovery/offline"
)

// The limits of a listing. A TiB has about 140,000 versions.
const (
	maxVersions = 20_000_000
	maxVaults   = 64 // whose charters are tried where the key names no vault
)

var errCrowded = errors.New("it has over 20 million versions; ask for it as it was before they were added")

// version is a remote.Version without its name.
type version struct {
	id       string
	size     int64
	uploaded int64 // in nanoseconds of Unix time
	etag     string
	twin     bool // it has the bytes of the first version of its name
}

func (v version) named(name string) remote.Version {
	return remote.Version{Name: name, ID: v.id, Size: v.size, ETag: v.etag}
}

func (v version) time() time.Time { return time.Unix(0, v.uploaded) }

// stored is what the copy has of one vault.
type stored struct {
	versions map[layout.Object][]version // oldest first
	later    map[layout.Object]version   // see leaveOut
	markers  []int64                     // when delete markers were added
	first    time.Time                   // of all uploads, also those that are left out
}

// listing is what the copy had at a time. Delete markers hide nothing in it.
type listing struct {
	vaults map[ident.CID]*stored
	count  int // of the versions
}

// list returns what it has found so far with an error.
//
// SPEC: Every command lists the whole copy, since only that shows an intruder's marks and the segments of a lost entry.
func list(ctx context.Context, store remote.Store, asOf time.Time) (*listing, error) {
	l := &listing{vaults: map[ident.CID]*stored{}}
	defer l.finish(asOf)
	for v, err := range store.List(ctx, "") {
		if err != nil {
			return l, err
		}
		vault, object, ok := layout.Parse(v.Name)
		if !ok {
			continue
		}
		s := l.vaults[vault]
		if isLater := !asOf.IsZero() && v.Uploaded.After(asOf); isLater && s == nil && object.Kind != layout.Charter {
			continue
		} else if s == nil {
			s = &stored{versions: map[layout.Object][]version{}, later: map[layout.Object]version{}, first: v.Uploaded}
			l.vaults[vault] = s
		}
		if l.count += s.add(object, v, asOf); l.count > maxVersions {
			return l, errCrowded
		}
	}
	return l, nil
}

// add returns how many versions it has kept.
func (s *stored) add(object layout.Object, v remote.Version, asOf time.Time) int {
	if v.Uploaded.Before(s.first) {
		s.first = v.Uploaded
	}
	listed := version{id: v.ID, size: v.Size, uploaded: v.Uploaded.UnixNano(), etag: v.ETag}
	switch isLater := !asOf.IsZero() && v.Uploaded.After(asOf); {
	case isLater && v.Marker:
		return 0
	case isLater:
		s.leaveOut(object, listed)
		return 0
	case v.Marker:
		s.markers = append(s.markers, listed.uploaded)
	default:
		s.versions[object] = append(s.versions[object], listed)
	}
	return 1
}

// finish sorts the versions. A vault's ID is the hash of its first charter, so that counts if anything does.
func (l *listing) finish(asOf time.Time) {
	for _, s := range l.vaults {
		for _, all := range s.versions {
			slices.SortStableFunc(all, func(a, b version) int { return a.time().Compare(b.time()) })
		}
		if len(s.versions) > 0 {
			s.recall(layout.Object{Kind: layout.Charter, Number: 1}, asOf)
		}
	}
}

// of returns an empty value for a vault that the copy lacks.
func (l *listing) of(vault ident.CID) *stored {
	if s := l.vaults[vault]; s != nil {
		return s
	}
	return &stored{}
}

func (s *stored) hasCharter() bool {
	return s.lists(layout.Object{Kind: layout.Charter, Number: 1})
}

// lists reports whether there is a version of an object, or of its spare.
func (s *stored) lists(o layout.Object) bool {
	return len(s.versions[o])+len(s.versions[o.AsSpare()]) > 0
}

// oldestOfSize returns the oldest version of an object that has a length.
func (s *stored) oldestOfSize(o layout.Object, size int64) (_ version, found bool) {
	i := slices.IndexFunc(s.versions[o], func(v version) bool { return v.size == size })
	if i < 0 {
		return version{}, false
	}
	return s.versions[o][i], true
}

// hasFullSpare reports whether a spare is long enough to replace all of an object of some length.
func (s *stored) hasFullSpare(o layout.Object, size int64) bool {
	return slices.ContainsFunc(s.versions[o.AsSpare()], func(spare version) bool { return spare.size >= size })
}

// candidates returns the vault that is named, or else the oldest vaults of the copy.
func (l *listing) candidates(named ident.CID) ([]ident.CID, error) {
	all := slices.SortedFunc(maps.Keys(l.vaults), func(a, b ident.CID) int { return l.vaults[a].first.Compare(l.vaults[b].first) })
	all = slices.DeleteFunc(all, func(id ident.CID) bool { return named.Defined() && id != named })
	if len(all) == 0 && named.Defined() {
		return nil, fmt.Errorf("%w %s", offline.ErrNoVault, named)
	}
	if len(all) == 0 {
		return nil, offline.ErrNoVault
	}
	first := l.vaults[all[0]].first
	if all = slices.DeleteFunc(all, func(id ident.CID) bool { return len(l.vaults[id].versions) == 0 }); len(all) == 0 {
		return nil, fmt.Errorf("%w: its first upload is of %s", ErrTooEarly, typed.FormatTime(first))
	}
	return all[:min(len(all), maxVaults)], nil
}

// successors returns the vaults that may be the copy's Successor, the youngest first.
func (c *Copy) successors() (all []ident.CID) {
	own := c.of(c.Vault)
	last := own.lastEntry()
	if last.IsZero() { // its upload has ended before any entry
		last = own.first
	}
	for id, s := range c.vaults {
		overlaps := s.first.After(own.first) && s.lastEntry().After(last)
		goesOn := s.first.After(last) || overlaps
		if id != c.Vault && s.hasCharter() && goesOn {
			all = append(all, id)
		}
	}
	slices.SortFunc(all, func(a, b ident.CID) int { return c.vaults[b].first.Compare(c.vaults[a].first) })
	return all[:min(len(all), maxVaults)]
}

// lastEntry returns when the newest entry arrived; zero without any.
func (s *stored) lastEntry() (last time.Time) {
	for object, versions := range s.versions {
		if at := versions[0].time(); object.Kind == layout.Entry && !object.Spare && at.After(last) {
			last = at
		}
	}
	return last
}

// Uploaded returns when the first version of an entry arrived; zero if the copy has none.
func (c *Copy) Uploaded(entry ident.CID) time.Time {
	if versions := c.of(c.Vault).versions[layout.Object{Kind: layout.Entry, ID: entry}]; len(versions) > 0 {
		return versions[0].time()
	}
	return time.Time{}
}
