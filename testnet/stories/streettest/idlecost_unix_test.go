//go:build slow && unix

package streettest

import (
	"flag"
	"syscall"
	"testing"
	"time"
)

var idleTime = flag.Duration("idle", 0, "how long TestIdleCost leaves the network alone; without it, the test does not run")

// TestIdleCost is a benchmark. It has the form of a test, because only tests can run in virtual time.
func TestIdleCost(t *testing.T) {
	if *idleTime <= 0 {
		t.Skip("it needs -idle")
	}
	Play(t, 1, func(s *Street) {
		foundWithVault(s)
		pass(10 * time.Minute)
		before := cpuTime(s)
		pass(*idleTime)
		s.Logf("an idle day of four nodes costs %.1f CPU seconds", 24*(cpuTime(s)-before).Seconds()/idleTime.Hours())
	})
}

func cpuTime(s *Street) time.Duration {
	var use syscall.Rusage
	s.Must(syscall.Getrusage(syscall.RUSAGE_SELF, &use))
	return time.Duration(use.Utime.Nano() + use.Stime.Nano())
}
