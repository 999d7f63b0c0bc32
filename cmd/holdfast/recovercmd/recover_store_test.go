//go:build slow

package recovercmd

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"holdfast/cmd/holdfast/exit"
	"holdfast/p2p"
	"holdfast/p2p/poll"
	"holdfast/vault/local"
)

func TestAStoreThatIsGoneGetsAShortError(t *testing.T) {
	silence := fmt.Errorf("%w: greet a node: %w", poll.ErrNetwork, p2p.ErrUnreachable)
	for name, c := range map[string]struct {
		flags    recoverFlags
		cause    error
		detailed bool
	}{
		"silence":         {cause: silence},
		"a refusal":       {cause: errors.Join(silence, p2p.ErrRefused), detailed: true},
		"a typed address": {flags: recoverFlags{bootstrap: []string{"line"}}, cause: silence, detailed: true},
	} {
		err := c.flags.withStoreHint(c.cause, local.Kit{Network: "own-2aeca5a6"})
		told := exit.Explain(err)
		if strings.Contains(told.Message, "greet") != c.detailed {
			t.Errorf("%s: the message is %q", name, told.Message)
		}
		if told.Exit != exit.Network || !strings.Contains(told.Hint.String(), "--store DIR") || !errors.Is(err, c.cause) {
			t.Errorf("%s: the exit code, the hint or the cause is lost: %+v", name, told)
		}
	}
}
