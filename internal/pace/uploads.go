package pace

import (
	"slices"
	"sync/atomic"
	"time"
)

// Verdict says what is to become of a transfer.
type Verdict int

// The verdicts.
const (
	Keeps  Verdict = iota // it goes on
	Behind                // it goes on, unless another node takes it over
	Hangs                 // it has stopped, and is given up
)

const (
	// window is how much a stream takes before its node has read anything.
	window = 1 << 20
	// socketBuffer is about how much the system holds for a slow line. Nothing shows those bytes leave.
	socketBuffer = 512 << 10
	// leastRate is the slowest that the protocol's deadlines allow, in bytes a second.
	leastRate = (256 << 10) / 60.0
	// uploadLook is the longest time between two looks at an upload.
	uploadLook = 250 * time.Millisecond
)

// Uploads compares requests that go to several nodes at once. It is for one goroutine.
type Uploads struct {
	Count    int           // of the requests
	Patience time.Duration // how long one may take beyond twice its own pace, or that of the others
	Queued   int64         // how many bytes of other uploads may be ahead of one on its connection

	Earlier *Uplink // may be nil

	ended []Finish
}

// Uplink remembers the rate of a writer's last long upload to another machine. It is safe for concurrent use.
type Uplink struct{ rate atomic.Int64 }

const (
	// longUpload is from how many bytes an upload says something of its line.
	longUpload = 64 << 10
	// uplinkMargin is by what factor the line may have become slower since.
	uplinkMargin = 8
)

func (u *Uplink) note(f Finish) {
	if u != nil && f.Far && f.Bytes >= longUpload {
		u.rate.Store(int64(float64(f.Bytes) / max(f.Took, time.Millisecond).Seconds()))
	}
}

// leastRate returns the bytes a second with which buffers are expected to empty.
//
// SPEC: After an earlier upload to another machine, it allows only the time that the buffer takes at an eighth of that one's rate.
func (u *Uplink) leastRate() float64 {
	if u == nil {
		return leastRate
	}
	return max(leastRate, float64(u.rate.Load())/uplinkMargin)
}

// Finish is how an upload has succeeded.
type Finish struct {
	Took  time.Duration
	Far   bool // it went to another machine
	Bytes int64
}

// Finish returns how the transfer has gone, if it ends now.
func (m *Meter) Finish() Finish {
	r := m.read()
	return Finish{r.age, r.far, r.bytes}
}

// Succeeded notes an upload that has ended well.
func (u *Uploads) Succeeded(f Finish) {
	u.ended = append(u.ended, f)
	u.Earlier.note(f)
}

// HasPace reports whether half of the uploads have succeeded. No other is judged before.
func (u *Uploads) HasPace() bool { return len(u.ended) >= u.half() }

func (u *Uploads) half() int { return max(1, u.Count/2) }

// pace returns what the slowest of the faster half took, and whether that says anything of an upload.
//
// SPEC: A node on the same machine sets no pace for the others.
func (u *Uploads) pace(far bool) (took time.Duration, applies bool) {
	firstFar := slices.IndexFunc(u.ended, func(f Finish) bool { return f.Far })
	for _, f := range u.ended[:max(u.half(), firstFar+1)] {
		took = max(took, f.Took)
	}
	return took, !far || firstFar >= 0
}

// Judge returns the verdict on an upload, and when to ask again.
//
// SPEC: An upload hangs when it has lasted for 15 seconds plus twice the pace, or twice the time until its last progress if that is longer.
func (u *Uploads) Judge(m *Meter) (_ Verdict, again time.Duration) {
	if !u.HasPace() {
		return Keeps, uploadLook
	}
	r := m.read()
	others, applies := u.pace(r.far)
	if due := u.Patience + 2*others - r.age; due > 0 {
		return Keeps, min(due, uploadLook)
	}
	idle := r.idle - r.carried(r.bytes+u.Queued)
	due := u.Patience + 2*(r.age-idle) - r.age
	mayBeInBuffers := !applies && idle < u.Patience+timeFor(min(r.bytes, socketBuffer), u.Earlier.leastRate())
	switch {
	case due <= 0 && !mayBeInBuffers:
		return Hangs, uploadLook
	case due <= 0:
		return Behind, uploadLook
	case applies && r.leftToDeliver() > others:
		return Behind, min(due, uploadLook)
	}
	return Keeps, min(due, uploadLook)
}

// carried returns how long after an upload's own progress its connection took to send so many more bytes, or has
// been sending if it has sent fewer.
//
// SPEC: Other uploads on the connection count as progress only until the upload's bytes, and 4 MiB ahead of them, can have passed.
func (r reading) carried(bytes int64) time.Duration {
	busy := r.idle - r.sending
	if r.written > bytes {
		busy = time.Duration(float64(busy) * float64(bytes) / float64(r.written))
	}
	return min(busy, timeFor(bytes, leastRate))
}

// leftToDeliver returns how long an upload still needs. Bytes that may be in buffers are not delivered.
func (r reading) leftToDeliver() time.Duration {
	delivered := max(r.bytes-window, 0)
	return timeFor(r.size-delivered, float64(delivered)/r.age.Seconds())
}
