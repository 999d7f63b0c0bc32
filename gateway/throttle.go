package gateway

import (
	"fmt"
	"strings"
	"sync"
	"time"
)

// throttle passes on at most one warning a minute, so that clients cannot fill the log.
type throttle struct {
	warn func(string)

	mu      sync.Mutex
	last    time.Time
	dropped int
}

func (t *throttle) tell(text string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if !t.last.IsZero() && time.Since(t.last) < time.Minute {
		t.dropped++
		return
	}
	if text = strings.TrimSpace(text); t.dropped > 0 {
		text = fmt.Sprintf("%s (%d more since the last such warning)", text, t.dropped)
	}
	t.last, t.dropped = time.Now(), 0
	t.warn(text)
}
