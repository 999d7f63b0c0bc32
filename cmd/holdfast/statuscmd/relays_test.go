//go:build slow

package statuscmd

import (
	"testing"

	"holdfast/vault/status"
)

func TestAnotherRelayIsAskedForOnlyIfItHelps(t *testing.T) {
	served := status.Relayed{Through: []string{"bakery", "florist"}, Spare: []string{"books"}}
	if got := relayAdvice([]status.Relayed{served, served}); got == hintAnotherRelay {
		t.Errorf("with a relay to spare: %s", got)
	}
	if got := relayAdvice([]status.Relayed{served, {Through: []string{"bakery"}}}); got != hintAnotherRelay {
		t.Errorf("with one relay: %s", got)
	}
}
