package s3

import (
	"errors"
	"io"
	"net/http"
	"os"
	"slices"
	"time"
)

// A transfer has stalled if it takes longer than stallTime to receive or send one step.
// Time that the gateway itself spends does not count.
const (
	stallTime   = time.Minute
	receiveStep = 16 << 10
	sendStep    = 256 << 10
)

// A client is slow once it has fallen slowLag behind fastRate, until it has moved provenFast bytes without doing so again.
const (
	fastRate   = 1 << 20 // bytes a second
	slowLag    = 500 * time.Millisecond
	provenFast = 32 << 20
)

// wire is the two bodies of a request. It counts their bytes, and ends transfers that stall.
// Errors of setting deadlines are dropped: a test's recorder has none, and a broken connection fails anyway.
type wire struct {
	w       http.ResponseWriter
	control http.ResponseController

	body     io.Reader
	ended    error // of the body; once it is set, the server owns the read deadline
	received int64
	waited   time.Duration // for the present step

	status int // 0 until the response has begun
	sent   int64

	lag       time.Duration
	slowUntil int64 // of the bytes received and sent
}

// pace takes in that the client took some time for n bytes, which are counted already.
func (x *wire) pace(took time.Duration, n int) {
	if x.lag = max(0, x.lag+took-time.Duration(n)*time.Second/fastRate); x.lag > slowLag {
		x.lag, x.slowUntil = 0, x.received+x.sent+provenFast
	}
}

func (x *wire) slow() bool { return x.received+x.sent < x.slowUntil }

func newWire(w http.ResponseWriter, r *http.Request) wire {
	x := wire{w: w, control: *http.NewResponseController(w), body: r.Body}
	if r.ContentLength == 0 {
		x.ended = io.EOF
	}
	return x
}

func (x *wire) Read(p []byte) (int, error) {
	if x.ended != nil {
		return 0, x.ended
	}
	start := time.Now()
	_ = x.control.SetReadDeadline(start.Add(stallTime - x.waited))
	n, err := x.body.Read(p)
	x.waited += time.Since(start)
	if x.received%receiveStep+int64(n) >= receiveStep {
		x.waited = 0
	}
	x.received += int64(n)
	x.pace(time.Since(start), n)
	switch {
	case errors.Is(err, os.ErrDeadlineExceeded):
		err = refuse(http.StatusBadRequest, "RequestTimeout", "The body did not arrive in time.")
	case err != nil && err != io.EOF:
		err = refuse(http.StatusBadRequest, "IncompleteBody", "The connection broke before the end of the body.")
	}
	x.ended = err
	return n, err
}

// Close does nothing, since the server closes the body.
func (x *wire) Close() error { return nil }

// set sets a header of the response, with its name spelled as given.
func (x *wire) set(name, value string) { x.w.Header()[name] = []string{value} }

func (x *wire) begin(status int) {
	deadline := time.Now().Add(stallTime)
	if x.ended == nil { // the server may read the rest of the body
		_ = x.control.SetReadDeadline(deadline)
	}
	_ = x.control.SetWriteDeadline(deadline)
	x.status = status
	x.w.WriteHeader(status)
}

func (x *wire) Write(p []byte) (n int, err error) {
	for step := range slices.Chunk(p, sendStep) {
		start := time.Now()
		_ = x.control.SetWriteDeadline(start.Add(stallTime))
		m, err := x.w.Write(step)
		if n, x.sent = n+m, x.sent+int64(m); err != nil {
			return n, err
		}
		x.pace(time.Since(start), m)
	}
	return n, nil
}

func (x *wire) noContent(err error) error {
	if err == nil {
		x.begin(http.StatusNoContent)
	}
	return err
}
