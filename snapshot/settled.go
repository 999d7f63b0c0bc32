package snapshot

import "time"

// How far a time stamp may lie behind the change that it stands for. File systems cut it:
// ext4 with small inodes, HFS+ and many shares to seconds, FAT to two; and then its clock
// may be a file server's. Where parts of a second are kept, it comes from a clock of the
// kernel that ticks every few milliseconds, in a busy virtual machine later.
const (
	FineStamp  = 100 * time.Millisecond
	wholeStamp = time.Minute
	// aheadStamp is how far it may lie ahead: clocks of servers and time zones of sticks.
	aheadStamp = 24 * time.Hour
)

// Span is from when to when files were read, on the device's clock.
type Span struct{ From, To Time }

// Settled reports whether a file with this time stamp would have another one if it had
// changed after it was read, at any moment of the span.
func (t Time) Settled(read Span) bool {
	behind := FineStamp
	if t[1] == 0 {
		behind = wholeStamp
	}
	at := t.Time()
	return read.From.Time().Sub(at) > behind || at.Sub(read.To.Time()) > aheadStamp
}

// With returns the span that takes in both.
func (s Span) With(other Span) Span { return s.Including(other.From).Including(other.To) }

// Including returns the span that takes in another moment.
func (s Span) Including(t Time) Span {
	if t.Time().Before(s.From.Time()) {
		s.From = t
	}
	if t.Time().After(s.To.Time()) {
		s.To = t
	}
	return s
}
