//go:build slow

package statuscmd

import (
	"strings"
	"testing"
	"time"

	"holdfast/ledger"
	"holdfast/ledger/custody"
	"holdfast/p2p/poll"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/status"
)

// With too few members to rule out newer snapshots, whatif speaks only of the known ones.
func TestWhatifWithTooFewMembers(t *testing.T) {
	loss := status.Loss{After: status.Status{Report: custody.Report{Segments: 1, Shards: 8, Live: 7}}}
	for freshness, want := range map[ledger.Freshness]string{ledger.FreshUnknown: "not known: ", ledger.FreshProven: "every byte would survive"} {
		if got := afterwards(loss, poll.Standing{Freshness: freshness}, nil, nil); !strings.HasPrefix(got.String(), want) {
			t.Errorf("%v: %s", freshness, got)
		}
	}
}

// What is in the trash can still be lost, and whatif does not examine it.
func TestWhatifWithEverythingInTheTrash(t *testing.T) {
	now := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	for until, want := range map[time.Time]string{now.Add(time.Hour): "not safe: every snapshot is in the trash", {}: "there is nothing to lose"} {
		loss := status.Loss{After: status.Status{Asked: now, Deleted: []requests.Deletion{{Snapshots: 1, Until: until}}}}
		if got := afterwards(loss, poll.Standing{Freshness: ledger.FreshProven}, nil, nil); !strings.HasPrefix(got.String(), want) {
			t.Errorf("until %v: %s", until, got)
		}
	}
}
