package gateway

import (
	"context"
	"fmt"
	"log/slog"
)

// storeLog turns what the store logs into warnings. Failures repeat, so they are throttled, and left out
// while the store's state shows them anyway.
type storeLog struct {
	warn     func(string)
	failures *throttle
	writable func() bool
}

func newStoreLog(warn func(string), writable func() bool) *slog.Logger {
	return slog.New(storeLog{warn, &throttle{warn: warn}, writable})
}

func (storeLog) Enabled(_ context.Context, l slog.Level) bool { return l >= slog.LevelWarn }

func (l storeLog) Handle(_ context.Context, r slog.Record) error {
	text, failure := r.Message, false
	r.Attrs(func(a slog.Attr) bool {
		if a.Key == "error" {
			text, failure = fmt.Sprintf("%s: %v", text, a.Value), true
		} else {
			text += "; " + a.String()
		}
		return true
	})
	if !failure {
		l.warn(text)
	} else if l.writable() {
		l.failures.tell(text)
	}
	return nil
}

func (l storeLog) WithAttrs([]slog.Attr) slog.Handler { return l }

func (l storeLog) WithGroup(string) slog.Handler { return l }
