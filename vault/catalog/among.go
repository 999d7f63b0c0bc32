package catalog

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"holdfast/internal/typed"
)

// This file chooses among snapshots that were found without a ledger, on a machine that is none of their devices.

// Matching returns the snapshots that match a filter's devices, hosts, paths, tags and time, and the closed ones that may.
func Matching(all []Snapshot, f Filter) []Snapshot {
	matching := slices.DeleteFunc(slices.Clone(all), func(s Snapshot) bool {
		isOfDevice := len(f.Devices) == 0 || slices.ContainsFunc(f.Devices, s.isOfDevice)
		isOther := s.Open && !f.matches(s)
		isLater := !f.At.IsZero() && s.When().After(f.At)
		return !isOfDevice || isOther || isLater
	})
	return asOf(matching, f.At)
}

// isOfDevice takes a device's name, or the beginning of its key.
func (s Snapshot) isOfDevice(ref string) bool {
	lane := s.Link.Entry.Lane
	isKey := len(ref) >= MinPrefix && strings.HasPrefix(lane.String(), ref)
	return isKey || ref == lane.Short() || typed.HasName([]string{ref}, s.Device)
}

// LatestOf is Resolve for Latest. It refuses to choose among devices, since any device can claim any host and path.
func LatestOf(all []Snapshot, f Filter) (Snapshot, error) {
	all = slices.DeleteFunc(Matching(all, f), func(s Snapshot) bool { return !s.Open })
	all = InOrder(Preferred(holding(all, spelledBy(newestInOrder(all), path.Clean("/"+f.Holds)))))
	var newest []Snapshot // of each author, the newest first
	for _, s := range slices.Backward(all) {
		if !s.Info.Partial && !slices.ContainsFunc(newest, func(later Snapshot) bool { return later.standsFor(s) }) {
			newest = append(newest, s)
		}
	}
	switch {
	case len(newest) == 1:
		return newest[0], nil
	case len(all) == 0:
		return Snapshot{}, fmt.Errorf("%w: %w", ErrNoSnapshot, errNothingMatches)
	case len(newest) == 0:
		return Snapshot{}, fmt.Errorf("%w: %w", ErrNoSnapshot, ErrOnlyPartial)
	}
	var each []string
	for _, s := range newest[:min(len(newest), maxNamed)] {
		each = append(each, fmt.Sprintf("%.8s of %s (%s)", s.ID(), s.Device, typed.FormatTime(s.When())))
	}
	return Snapshot{}, fmt.Errorf("%w: %s", ErrManyDevicesMatch, strings.Join(each, ", "))
}

// standsFor reports whether an earlier snapshot is no rival. A device's own backup follows all that it has carried.
func (s Snapshot) standsFor(earlier Snapshot) bool {
	followsCarried := s.FromMaker() && s.Maker() == earlier.Maker()
	return followsCarried || s.author() == earlier.author()
}
