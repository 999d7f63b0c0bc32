package main

import (
	"strings"
	"testing"

	"holdfast/ledger"
	"holdfast/ledger/custody"
	"holdfast/vault/poll"
	"holdfast/vault/status"
)

// With too few members to rule out newer snapshots, whatif speaks only of the known ones.
func TestWhatifWithTooFewMembers(t *testing.T) {
	loss := status.Loss{After: status.Status{Report: custody.Report{Segments: 1, Shards: 8, Live: 7}}}
	for freshness, want := range map[ledger.Freshness]string{ledger.FreshUnknown: "not known: ", ledger.FreshProven: "every byte would survive"} {
		if got := afterwards(loss, poll.Standing{Freshness: freshness}); !strings.HasPrefix(got, want) {
			t.Errorf("%v: %s", freshness, got)
		}
	}
}
