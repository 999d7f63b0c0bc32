//go:build slow

package status

import (
	"testing"

	"holdfast/internal/ident"
	"holdfast/p2p"
	"holdfast/p2p/poll"
	"holdfast/vault/buckets/bucketview"
)

func TestOnlyAGatewayThatDoesNotRunIsToBeStarted(t *testing.T) {
	for _, c := range []struct {
		running bool
		silent  []string
		want    StepKind
	}{
		{false, nil, StepStartGateway},
		{false, []string{"grocer"}, StepStartGateway},
		{true, []string{"grocer"}, StepBringBack},
		{true, nil, StepWait},
	} {
		st := Status{Buckets: &bucketview.State{}}
		st.Buckets.Running = c.running
		if got := st.nextForLogs(poll.Standing{Silent: c.silent}).Kind; got != c.want {
			t.Errorf("running: %v, silent: %v: the step is %s, want %s", c.running, c.silent, got, c.want)
		}
	}
}

func TestANodeWhoseDiskFailsIsNotAskedForSpace(t *testing.T) {
	var n p2p.Node
	n.Certificate.Node, n.Certificate.Name = ident.PublicKey{1}, "grocer"
	for failing, want := range map[bool]StepKind{false: StepMoreSpace, true: StepBringBack} {
		st := Status{up: []p2p.Node{n}, spaces: spaceReports{nodeOf(n): {Failing: failing}}}
		st.Voters.Members, st.Voters.Able, st.Voters.Quorum = 4, 4, 3
		if got := st.NextForBackups(poll.Standing{}).Kind; got != want || st.spaces.hasFault(n) != failing {
			t.Errorf("the disk fails: %v; the step is %s, want %s", failing, got, want)
		}
	}
}
