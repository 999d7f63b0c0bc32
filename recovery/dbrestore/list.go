package dbrestore

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"holdfast/snapshot/dblog"
	"holdfast/vault/catalog"
)

// maxHosts bounds the search for the machines that have sent one database's log.
const maxHosts = 8

// untilNamed is how soon the records name a base that is final.
const untilNamed = dblog.MaxPause

// Database is what one machine has sent of a database.
type Database struct {
	Name, Host string
	HasRivals  bool         // other machines have sent this log too, so a restore may need the host
	Server     dblog.Server // of the last second; zero without spans
	Spans      []dblog.Span // the seconds that can be restored, the oldest first
}

// List returns the databases that have a base, by name, and of each the machine with the newest seconds first.
// A database without any second is listed once, without a host. In a vault without bases it reads nothing of the buckets.
// It goes on after a database that fails, and returns the first error with what it has found.
func (s *Source) List(ctx context.Context) (all []Database, failed error) {
	bases, err := s.bases(ctx)
	if err != nil {
		return nil, err
	}
	for _, name := range slices.Sorted(maps.Keys(bases)) {
		found, err := s.list(ctx, name, bases[name])
		all = append(all, found...)
		switch {
		case err != nil && !errors.Is(err, dblog.ErrNoMark):
			failed = cmp.Or(failed, err)
		case len(found) == 0:
			all = append(all, Database{Name: name})
		}
	}
	return all, failed
}

// Names returns the databases that have a base. It reads nothing of the buckets.
func (s *Source) Names(ctx context.Context) ([]string, error) {
	bases, err := s.bases(ctx)
	return slices.Sorted(maps.Keys(bases)), err
}

// list begins with the oldest base whose log has not expired.
func (s *Source) list(ctx context.Context, name string, bases []catalog.Snapshot) (all []Database, _ error) {
	a, err := s.archive(ctx, name)
	if err != nil {
		return nil, err
	}
	oldest := slices.IndexFunc(bases, s.hasLog)
	if oldest < 0 {
		return nil, nil
	}
	notBefore := bases[oldest].When()
	a.From = notBefore.Add(-dblog.Silence)
	if s.cached != nil {
		return s.cached.list(ctx, a, bases, oldest)
	}
	return eachMachine(ctx, a, notBefore, bases)
}

// eachMachine goes back from each machine to the one that it has replaced.
func eachMachine(ctx context.Context, a Archive, notBefore time.Time, bases []catalog.Snapshot) (all []Database, _ error) {
	var before time.Time
	for range maxHosts {
		points, err := eachHost(ctx, a, before)
		if err != nil {
			return all, err
		}
		var earliest time.Time // also of a machine whose bases are gone
		for _, p := range points {
			if slices.ContainsFunc(all, func(d Database) bool { return d.Host == p.Host }) {
				continue
			}
			own := a
			if !before.IsZero() {
				own.To = p.Second.Add(p.Late + dblog.Silence)
			}
			spans, err := dblog.Spans(ctx, own, p.Host, notBefore)
			if err != nil {
				return all, err
			}
			if len(spans) == 0 {
				continue
			}
			earliest = spans[0].From
			if spans, err = withBases(ctx, own, p.Host, spans, bases); err != nil {
				return all, err
			}
			if len(spans) > 0 {
				all = append(all, Database{Name: a.Database, Host: p.Host, HasRivals: len(points) > 1, Server: p.Server, Spans: spans})
			}
		}
		if earliest.IsZero() {
			break
		}
		before = earliest.Add(-time.Second)
	}
	return all, nil
}

// withBases lets a span whose first base was deleted begin at the next one that is kept.
func withBases(ctx context.Context, a Archive, host string, spans []dblog.Span, bases []catalog.Snapshot) (kept []dblog.Span, _ error) {
	for _, span := range spans {
		first, err := dblog.Find(ctx, a, dblog.Query{At: span.From, Host: host})
		if err != nil && !errors.Is(err, dblog.ErrNoMark) {
			return nil, err
		}
		if _, isKept := baseAmong(bases, first.Base); !isKept {
			next := slices.IndexFunc(bases, func(b catalog.Snapshot) bool { return !b.When().Before(span.From) })
			if next < 0 {
				continue
			}
			span.From = bases[next].When().Add(untilNamed).Truncate(time.Second)
		}
		if !span.From.After(span.To) {
			kept = append(kept, span)
		}
	}
	return kept, nil
}

// eachHost is dblog.Find for each machine that was sending at a time.
func eachHost(ctx context.Context, a Archive, at time.Time) (points []dblog.Point, _ error) {
	p, err := dblog.Find(ctx, a, dblog.Query{At: at})
	several, isAmbiguous := errors.AsType[*dblog.HostsError](err)
	if !isAmbiguous {
		return []dblog.Point{p}, err
	}
	for _, host := range several.Hosts[:min(len(several.Hosts), maxHosts)] {
		if p, err = dblog.Find(ctx, a, dblog.Query{At: at, Host: host}); err != nil {
			return nil, err
		}
		points = append(points, p)
	}
	return points, nil
}

// hasLog reports whether the buckets' history reaches back to the start of a base.
func (s *Source) hasLog(base catalog.Snapshot) bool {
	return !base.Info.Started().Before(s.feed.Expired())
}
