package dblog

import (
	"context"
	"errors"
	"slices"
	"time"
)

const (
	// MaxPause is the longest time between two marks of one span. A busy server answers late now and then.
	MaxPause = 10 * time.Second
	// maxSpans bounds the search, for a log that breaks all the time.
	maxSpans = 200
)

// Span is a range of seconds. Both ends belong to it.
type Span struct{ From, To time.Time }

// Spans returns the seconds from a time on that have marks of a host, the oldest first. An empty host is that of the
// last record. It reads a few records for each span, and verifies no chain. Of more than 200 spans it has the newest.
func Spans(ctx context.Context, a Archive, host string, notBefore time.Time) ([]Span, error) {
	var spans []Span
	q := Query{Host: host}
	for range maxSpans {
		p, err := Find(ctx, a, q)
		if errors.Is(err, ErrNoMark) {
			break
		}
		if err != nil {
			return nil, err
		}
		if p.Second.Before(notBefore) {
			break
		}
		from := p.Since
		if from.Before(notBefore) {
			from = notBefore.Truncate(time.Second)
		}
		if n := len(spans); n > 0 && spans[n-1].From.Sub(p.Second) <= time.Second {
			spans[n-1].From = from
		} else {
			spans = append(spans, Span{from, p.Second})
		}
		if !from.After(notBefore) {
			break
		}
		q = Query{At: from.Add(-time.Second), Host: p.Host}
	}
	slices.Reverse(spans)
	return spans, nil
}

// Status is what the service that sends a log knows of itself.
type Status struct {
	Database string
	Product  Product   // empty until the server has answered
	Updated  time.Time // when the service said this
	LastMark time.Time `json:",omitzero"`  // the newest second whose mark has arrived
	Since    time.Time `json:",omitzero"`  // the first second of the present span; zero while no base is named
	Gaps     []Span    `json:",omitempty"` // the latest seconds that cannot be restored, the oldest first
	Standby  bool      `json:",omitempty"` // the server is a standby, and the service waits

	Error        string    `json:",omitempty"` // why it does not work now
	FailingSince time.Time `json:",omitzero"`
}
