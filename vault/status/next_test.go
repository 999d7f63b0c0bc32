//go:build slow

package status

import (
	"testing"

	"holdfast/vault/buckets/bucketview"
	"holdfast/vault/replica/poll"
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
