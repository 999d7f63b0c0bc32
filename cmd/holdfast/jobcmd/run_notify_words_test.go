//go:build slow

package jobcmd

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"holdfast/internal/dev/jargon"
	"holdfast/p2p"
	"holdfast/p2p/poll"
)

func TestFailureIsWordedForTheOwner(t *testing.T) {
	var lost []error
	for i := range 238 {
		lost = append(lost, fmt.Errorf("segment %08x: %w", i, poll.ErrNoQuorum))
	}
	for begin, err := range map[string]error{
		"the vault's operators cannot be reached; first: ":   fmt.Errorf("ask for heads: %w: %w", poll.ErrNetwork, p2p.ErrUnreachable),
		"too few of the vault's operators can take a backup": errors.Join(lost...),
		"the dump has failed":                                errors.New("the dump has failed"),
	} {
		if text := failureText(err, false); !strings.HasPrefix(text.String(), begin) || len(text.String()) > 300 {
			t.Errorf("%q", text)
		}
		if text := failureText(err, true); jargon.SpeaksOfNetwork(text.String()) {
			t.Errorf("the owner of a store reads %q", text)
		}
	}
}
