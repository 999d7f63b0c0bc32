package priority

import (
	"context"
	"os/exec"
	"strconv"
	"strings"
	"sync"
	"testing"

	"golang.org/x/sys/unix"
)

func niceOfThread() int {
	raw, _ := unix.Getpriority(unix.PRIO_PROCESS, unix.Gettid())
	return 20 - raw
}

func TestOnlyTheGoroutineIsLowered(t *testing.T) {
	normal := niceOfThread()
	for ctx, want := range map[context.Context]int{t.Context(): normal, WithLow(t.Context()): min(normal+step, 19)} {
		var all sync.WaitGroup
		for range 20 {
			all.Go(func() {
				Lower(ctx)
				if got := niceOfThread(); got != want {
					t.Errorf("the goroutine has nice %d, not %d", got, want)
				}
				all.Go(func() {
					if got := niceOfThread(); got != normal {
						t.Errorf("a goroutine that it starts has nice %d, not %d", got, normal)
					}
				})
			})
		}
		all.Wait()
	}
	out, err := exec.CommandContext(t.Context(), "nice").Output()
	if got := strings.TrimSpace(string(out)); err != nil || got != strconv.Itoa(normal) {
		t.Errorf("a later child has nice %q, not %d: %v", got, normal, err)
	}
}
