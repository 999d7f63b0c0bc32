package remote

import (
	"bytes"
	"context"
	"io"
	"time"

	"golang.org/x/time/rate"

	"holdfast/internal/bg"
)

// throttleStep is the most that is sent at once under a limit.
const throttleStep = 32 << 10

// throttle limits all uploads of one connection together. The zero value has no limit.
type throttle struct{ limiter *rate.Limiter }

func newThrottle(bytesPerSecond int64) throttle {
	if bytesPerSecond <= 0 {
		return throttle{}
	}
	return throttle{rate.NewLimiter(rate.Limit(bytesPerSecond), int(min(bytesPerSecond, throttleStep)))}
}

// reader returns content at the allowed rate.
func (t throttle) reader(ctx context.Context, content []byte) io.Reader {
	if t.limiter == nil {
		return bytes.NewReader(content)
	}
	return throttled{bytes.NewReader(content), t.limiter.Burst(), func(n int) error { return t.wait(ctx, n) }}
}

// wait fails only once ctx has ended. The limiter's own wait fails before a deadline, which would look like a fault of the storage.
func (t throttle) wait(ctx context.Context, n int) error {
	bg.Sleep(ctx, t.limiter.ReserveN(time.Now(), n).Delay())
	return ctx.Err()
}

type throttled struct {
	io.Reader
	step int
	wait func(n int) error
}

func (t throttled) Read(p []byte) (int, error) {
	n, err := t.Reader.Read(p[:min(len(p), t.step)])
	if err != nil {
		return n, err
	}
	return n, t.wait(n)
}
