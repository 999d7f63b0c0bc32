package catalog

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"holdfast/internal/errkind"
	"holdfast/internal/ident"
	"holdfast/internal/typed"
	"holdfast/snapshot"
)

// Latest is the name of the newest complete snapshot that matches.
const Latest = "latest"

// ErrManyDevicesMatch says that the latest snapshot may be that of several devices, and this one
// has none that it can open. A device can give its snapshots any host and paths: whose is meant is for a
// person to say.
var ErrManyDevicesMatch = errkind.New(errkind.Invalid, "snapshots of several devices match")

// ErrManyCarriedMatch is the ErrManyDevicesMatch that no device's name settles.
var ErrManyCarriedMatch = fmt.Errorf("%w, which one device has copied or rewritten", ErrManyDevicesMatch)

// latest chooses among the snapshots that match. This device's own comes before all others,
// whatever their time; without one, that of the only device that has any. Of one device's it
// is the last Preferred one by InOrder. A device that cannot read chooses
// among closed ones.
func (cat *Catalog) latest(all, closed []Snapshot, f Filter) (Snapshot, error) {
	all, newest := Preferred(all), map[ident.PublicKey]Snapshot{}
	partial := false
	for _, snap := range InOrder(all) {
		switch {
		case snap.Info.Partial:
			partial = true
		case snap.Open || len(cat.Profile.Identities) == 0:
			newest[snap.Maker()] = snap
		}
	}
	byTime := slices.SortedFunc(maps.Values(newest), func(a, b Snapshot) int { return b.When().Compare(a.When()) })
	found, own := newest[cat.Device()]
	if own && byTime[0].When().After(found.When()) && !cat.madeAny(all) {
		own, byTime = false, cat.withoutOwnImport(byTime, found)
	}
	switch {
	case own && (found.FromMaker() || len(byTime) == 1):
		if other := byTime[0]; other.Link.CID != found.Link.CID {
			cat.Warn("device %s has a newer snapshot that matches, %.8s; --device %s chooses it", other.Device, other.ID(), cat.History.DeviceRef(other.Link.Entry.Lane))
		}
	case len(byTime) > 1:
		return Snapshot{}, cat.manyMatch(byTime)
	case len(byTime) == 1:
		found = byTime[0]
	case partial:
		return Snapshot{}, fmt.Errorf("%w: %w", ErrNoSnapshot, ErrOnlyPartial)
	case len(closed) > 0:
		last := closed[len(closed)-1]
		return Snapshot{}, fmt.Errorf("%w: %w, except perhaps snapshots that this machine cannot open, such as %.8s of device %s (%v)", ErrNoSnapshot, errNothingMatches, last.ID(), last.Device, last.Closed)
	case cat.AllDeleted():
		return Snapshot{}, fmt.Errorf("%w: %w", ErrNoSnapshot, errAllDeleted)
	case cat.OnlyBuckets():
		return Snapshot{}, fmt.Errorf("%w: %w", ErrNoSnapshot, ErrOnlyBuckets)
	default:
		return Snapshot{}, fmt.Errorf("%w: %w", ErrNoSnapshot, errNothingMatches)
	}
	for _, snap := range slices.Backward(closed) {
		if snap.Link.Entry.Lane == found.Maker() && errors.Is(snap.Closed, ErrBulk) {
			return Snapshot{}, fmt.Errorf("the latest snapshot may be %.8s: %w", snap.ID(), ErrBulk)
		}
	}
	if original, is := closedOriginals(closed)(found); is {
		return Snapshot{}, fmt.Errorf("the latest snapshot may be %.8s, which replaces %.8s: %w (%v)", found.ID(), original.ID(), ErrOriginalClosed, original.Closed)
	}
	if err := errors.Join(cat.checkCarriedRivals(found, all, f), cat.checkClosedRivals(found, closed)); err != nil {
		return Snapshot{}, err
	}
	cat.warnNewer(found, closed)
	cat.warnForeign(found)
	return found, nil
}

// checkLaterRivals refuses another device's snapshot that was found only because its rivals are after the filter's
// time: a rewind in place could put the wrong machine's files here.
func (cat *Catalog) checkLaterRivals(ctx context.Context, found Snapshot, f Filter) error {
	if f.At.IsZero() || cat.isMeant(found, f) {
		return nil
	}
	f.At = time.Time{}
	all, _, err := cat.list(ctx, f)
	all = Preferred(holding(all, f.Holds))
	for _, rival := range all {
		if len(f.Devices) == 0 && rival.Open && rival.Maker() != found.Maker() {
			return fmt.Errorf("%w; only the first has one to restore up to that time", cat.manyMatch([]Snapshot{found, rival}))
		}
	}
	return cmp.Or(err, cat.checkCarriedRivals(found, all, f))
}

// withoutOwnImport lets an import yield to a newer backup: the machine whose history it is may have its own device.
// A copy yields to none, since anyone can claim its host and paths.
func (cat *Catalog) withoutOwnImport(byTime []Snapshot, own Snapshot) []Snapshot {
	newer := byTime[0]
	if c := own.Info.Carried; c == nil || c.Why != snapshot.Imported || len(byTime) > 2 || !newer.FromMaker() || cat.History.Revoked[newer.Maker()] {
		return byTime
	}
	cat.Warn("snapshot %.8s of device %s is chosen: it is newer than this device's import %.8s", newer.ID(), newer.Device, own.ID())
	return byTime[:1]
}

// madeAny reports whether one of the snapshots stands for a backup by this device. What it has imported
// or copied may be any machine's, and does not come before newer ones.
func (cat *Catalog) madeAny(all []Snapshot) bool {
	return slices.ContainsFunc(all, func(s Snapshot) bool { return s.Maker() == cat.Device() && s.height() > 0 })
}

// isMeant reports whether a snapshot has no rivals: it is this machine's, or a backup by a device that was named.
func (cat *Catalog) isMeant(s Snapshot, f Filter) bool {
	return s.FromMaker() && (s.Maker() == cat.Device() || len(f.Devices) > 0 && s.height() > 0)
}

// checkCarriedRivals refuses a snapshot whose lane has matching ones that come from other devices: where
// they were made, their times would not have decided either.
func (cat *Catalog) checkCarriedRivals(found Snapshot, all []Snapshot, f Filter) error {
	if cat.isMeant(found, f) {
		return nil
	}
	var each []string
	seen := map[author]bool{}
	for _, s := range slices.Backward(InOrder(all)) {
		if a := s.author(); s.Open && !s.Info.Partial && a.maker == found.Maker() && !seen[a] && len(each) < maxNamed {
			seen[a], each = true, append(each, fmt.Sprintf("%.8s (%s)", s.ID(), typed.FormatTime(s.When())))
		}
	}
	if len(each) < 2 {
		return nil
	}
	return fmt.Errorf("%w: %s", ErrManyCarriedMatch, strings.Join(each, ", "))
}

// checkClosedRivals refuses another device's snapshot while this one has a closed one, which may match.
// A third device's is only a warning: a thief could otherwise stop every choice.
func (cat *Catalog) checkClosedRivals(found Snapshot, closed []Snapshot) error {
	lane := found.Maker()
	if lane == cat.Device() {
		return nil
	}
	rivals := slices.DeleteFunc(slices.Clone(closed), func(s Snapshot) bool { return s.Link.Entry.Lane == lane })
	for _, snap := range slices.Backward(rivals) {
		if snap.Link.Entry.Lane == cat.Device() {
			return fmt.Errorf("%w, and perhaps this device's %.8s, which cannot be opened (%v)", cat.manyMatch([]Snapshot{found}), snap.ID(), snap.Closed)
		}
	}
	cat.warnClosed(rivals)
	return nil
}

// warnNewer tells of what the same device has added since, and this machine cannot open.
func (cat *Catalog) warnNewer(latest Snapshot, closed []Snapshot) {
	for _, snap := range slices.Backward(closed) {
		if e := snap.Link.Entry; e.Lane == latest.Maker() && e.Height > latest.height() {
			cat.Warn("a snapshot newer than %.8s cannot be opened on this machine: %.8s of device %s (%v)", latest.ID(), snap.ID(), snap.Device, snap.Closed)
			return
		}
	}
}

// maxNamed bounds the devices that an error lists.
const maxNamed = 5

// manyMatch names the devices whose newest snapshots match. What a device says in them is
// not repeated: it could be long enough to hide the others.
func (cat *Catalog) manyMatch(newest []Snapshot) error {
	var each []string
	for _, snap := range newest[:min(len(newest), maxNamed)] {
		each = append(each, fmt.Sprintf("%s (%s)", cat.History.DeviceRef(snap.Link.Entry.Lane), typed.FormatTime(snap.When())))
	}
	if more := len(newest) - len(each); more > 0 {
		each = append(each, fmt.Sprintf("%d more", more))
	}
	return fmt.Errorf("%w: %s", ErrManyDevicesMatch, strings.Join(each, ", "))
}
