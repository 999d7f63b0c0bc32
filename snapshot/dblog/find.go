package dblog

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"holdfast/internal/errkind"
	"holdfast/internal/visible"
)

const (
	// MaxLead is how far a mark may lie after its record's arrival.
	MaxLead = 5 * time.Second
	// timely is how soon the mark of a working service arrives: an idle server's waits for a minute.
	timely = 70 * time.Second
	// horizon is how far marks can be out of order, by a clock that was set back.
	horizon = time.Hour
)

// ErrNoMark says that no second up to the chosen one can be restored.
var ErrNoMark = errkind.New(errkind.NotFound, "the log has no second up to that time")

// HostsError says that the logs of several machines have the chosen second.
type HostsError struct{ Hosts []string }

func (e *HostsError) Error() string {
	return "more than one machine has sent this log at that time: " + visible.Text(strings.Join(e.Hosts, ", "))
}

// Query chooses a second.
type Query struct {
	At   time.Time // zero is the last second
	Host string    // empty is any
}

// Point is a second that a log has a mark of.
type Point struct {
	Second time.Time
	Exact  bool          // it is the second that was asked for, and not an earlier one
	Late   time.Duration // how long after the second its record arrived; zero if that was timely
	Since  time.Time     // the first second of its span

	Host   string
	Server Server
	Base   Base
	End    Position

	record  Record
	arrived time.Time
}

// marked is an arrival whose key claims marks that count.
type marked struct {
	Arrival
	label
}

// finder reads the records of one host, or of all.
type finder struct {
	archive Archive
	host    string
}

// Find returns the chosen second, or else the last one before it. It does not verify the chain.
func Find(ctx context.Context, a Archive, q Query) (Point, error) {
	f := finder{a, q.Host}
	if q.At.IsZero() {
		return f.newest(ctx)
	}
	second := q.At.Unix()
	points, before, err := f.scan(ctx, second)
	if err != nil {
		return Point{}, err
	}
	if len(points) == 0 {
		return f.lastBefore(ctx, second, before)
	}
	points[0].Exact = true
	return onlyHost(points)
}

// claims passes over what is no record with marks, or another host's.
func (f finder) claims(a Arrival) (marked, bool) {
	l, isKey := parseKey(a.Key)
	if !isKey || l.marks == 0 || a.Size > MaxRecord {
		return marked{}, false
	}
	// SPEC: A record's marks count only if the last lies at most five seconds after the record's arrival.
	if l.last() > a.At.Add(MaxLead).Unix() {
		return marked{}, false
	}
	return marked{a, l}, f.host == "" || l.host == hostTag(f.host)
}

// point reads a record for one of its seconds. An object that is not what its key claims counts for nothing, but one
// that cannot be fetched is an error: it may be the right one.
func (f finder) point(ctx context.Context, m marked, second int64) (_ Point, isRecord bool, _ error) {
	body, err := m.Read(ctx)
	if err != nil {
		return Point{}, false, fmt.Errorf("read the record %s: %w", m.Key, err)
	}
	r, invalid := Decode(m.Key, body)
	isRecord = invalid == nil
	if !isRecord {
		return Point{}, false, nil
	}
	p := Point{
		Second: time.Unix(second, 0), Since: time.Unix(r.Since, 0),
		Host: r.Host, Server: r.Server, Base: r.Base, End: r.Marks[second-r.First],
		record: r, arrived: m.At,
	}
	if delay := m.At.Sub(p.Second); delay > timely {
		p.Late = delay
	}
	return p, true, nil
}

// scan returns the first record that has a second, and those of other hosts that have it and are timely. Without any,
// it returns the records with earlier marks that it has passed.
//
// SPEC: The first record to arrive with the mark of a second decides that second.
func (f finder) scan(ctx context.Context, second int64) (points []Point, before []marked, _ error) {
	at := time.Unix(second, 0)
	hasPassed := false
	for arrival, err := range f.archive.Arrivals(ctx, at.Add(-MaxLead), time.Time{}) {
		if err != nil {
			return nil, nil, err
		}
		if len(points) > 0 && arrival.At.Sub(at) > timely {
			break
		}
		m, counts := f.claims(arrival)
		switch {
		case !counts:
		case m.first > at.Add(horizon).Unix():
			return points, before, nil
		case m.first > second:
			hasPassed = true
		case m.last() < second:
			if !hasPassed { // a gap keeps its result, whatever is sent once the log has gone on
				before = append(before, m)
			}
		case !hasHost(points, m.host):
			p, isRecord, err := f.point(ctx, m, second)
			if err != nil {
				return nil, nil, err
			}
			if isRecord {
				points = append(points, p)
			}
		}
	}
	return points, before, nil
}

// lastBefore returns the last mark before a second that has none. Passed are the records that scan has seen.
func (f finder) lastBefore(ctx context.Context, second int64, passed []marked) (Point, error) {
	var points []Point // the best of each host
	consider := func(m marked) error {
		i := slices.IndexFunc(points, func(p Point) bool { return hostTag(p.Host) == m.host })
		if i >= 0 && m.last() < points[i].Second.Unix() {
			return nil
		}
		p, isRecord, err := f.point(ctx, m, m.last())
		switch {
		case !isRecord:
		case i < 0:
			points = append(points, p)
		default: // of equal marks, this one has arrived first
			points[i] = p
		}
		slices.SortStableFunc(points, func(p, q Point) int { return q.Second.Compare(p.Second) })
		return err
	}
	for _, m := range slices.Backward(passed) {
		if err := consider(m); err != nil {
			return Point{}, err
		}
	}
	for arrival, err := range backward(ctx, f.archive, time.Unix(second, 0).Add(-MaxLead)) {
		if err != nil {
			return Point{}, err
		}
		if len(points) > 0 && points[0].Second.Sub(arrival.At) > timely+MaxLead {
			break
		}
		if m, counts := f.claims(arrival); counts {
			if err := consider(m); err != nil {
				return Point{}, err
			}
		}
	}
	return onlyHost(points)
}

// newest returns the last mark of the last record. Its time may be lower than an earlier one's, if a clock was wrong.
func (f finder) newest(ctx context.Context) (Point, error) {
	var points []Point
	for arrival, err := range backward(ctx, f.archive, time.Time{}) {
		if err != nil {
			return Point{}, err
		}
		if len(points) > 0 && points[0].arrived.Sub(arrival.At) > timely {
			break
		}
		m, counts := f.claims(arrival)
		if !counts || hasHost(points, m.host) {
			continue
		}
		p, isRecord, err := f.point(ctx, m, m.last())
		if err != nil {
			return Point{}, err
		}
		if isRecord {
			p.Exact = true
			points = append(points, p)
		}
	}
	return onlyHost(points)
}

func hasHost(points []Point, tag string) bool {
	return slices.ContainsFunc(points, func(p Point) bool { return hostTag(p.Host) == tag })
}

// onlyHost returns the first point, unless another host was sending at about that time.
func onlyHost(points []Point) (Point, error) {
	if len(points) == 0 {
		return Point{}, ErrNoMark
	}
	var hosts []string
	for _, p := range points {
		wasReplaced := p.Second.Before(points[0].Since)
		if !wasReplaced && points[0].Second.Sub(p.Second) <= timely {
			hosts = append(hosts, p.Host)
		}
	}
	if len(hosts) > 1 {
		slices.Sort(hosts)
		return Point{}, errkind.With(errkind.Invalid, &HostsError{hosts})
	}
	return points[0], nil
}
