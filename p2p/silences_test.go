package p2p

import (
	"testing"
	"time"
)

func TestOnlyTheHostsOfOneCommandShareSilences(t *testing.T) {
	command, now := ShareSilences(t.Context()), time.Now()
	silencesOf(command).note("dead", now)
	if got := silencesOf(command).of("dead"); !got.Equal(now) {
		t.Errorf("the command's next host has %v, want %v", got, now)
	}
	if got := silencesOf(ShareSilences(t.Context())).of("dead"); !got.IsZero() {
		t.Errorf("another command has %v", got)
	}
	silencesOf(command).forget("dead")
	if got := silencesOf(command).of("dead"); !got.IsZero() {
		t.Errorf("after a hello it has %v", got)
	}
}
