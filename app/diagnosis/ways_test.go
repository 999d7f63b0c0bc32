//go:build slow

package diagnosis

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"holdfast/internal/typed"
	"holdfast/p2p/poll"
	"holdfast/vault/failure"
)

func TestWaitsAreWrittenExactly(t *testing.T) {
	for _, d := range []time.Duration{0, time.Second, 90 * time.Minute, 73 * time.Hour, 30 * 365 * 24 * time.Hour} {
		if got, err := typed.ParseDuration(exactSpan(d), typed.Minutes); err != nil || got != d {
			t.Errorf("%v is written %s, and read as %v, %v", d, exactSpan(d), got, err)
		}
	}
}

func TestACauseKeepsOnlyTheWordsOfTheWork(t *testing.T) {
	const cause = "the disk with /mnt/a is missing"
	unheard := fmt.Errorf("ask 4 members: %w", poll.ErrNoQuorum)
	for want, err := range map[string]error{
		cause: unheard,
		"only the folder nodes was copied: " + cause: failure.WorkError{Work: "only the folder nodes was copied", Err: unheard},
		"some files stay: " + cause:                  fmt.Errorf("restore: %w", failure.WorkError{Work: "some files stay"}),
	} {
		if got := explainedBy(cause, err); got.Error() != want || !errors.Is(got, err) {
			t.Errorf("%q becomes %q; want %q", err, got, want)
		}
	}
}
