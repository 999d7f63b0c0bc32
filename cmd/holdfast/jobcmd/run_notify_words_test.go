//go:build slow

package jobcmd

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/dev/jargon"
	"holdfast/internal/remedy"
	"holdfast/p2p"
	"holdfast/p2p/poll"
	"holdfast/vault/jobs"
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

func TestTheHintOfAFailedJobNamesItsCommand(t *testing.T) {
	later := remedy.Stepf("%v says why; run the same command again, or %v", remedy.Command{"status"}, remedy.Command{"doctor"})
	for want, err := range map[string]error{
		"holdfast status says why; run holdfast run shop again, or holdfast doctor": exit.WithRemedy(errors.New("too few"), exit.Below, later),
		"checkpoint 1a is kept, and holdfast run shop continues from it":            exit.Checkpointed{Err: poll.ErrNoQuorum, Last: "1a"},
	} {
		failed := jobRun{}.explain(t.Context(), jobs.Job{Name: "shop"}, err)
		for _, text := range []string{exit.Explain(failed).Hint.String(), failureText(failed, false).String()} {
			if !strings.Contains(text, want) {
				t.Errorf("%q lacks %q", text, want)
			}
		}
		if hint := exit.Explain(err).Hint.String(); !strings.Contains(hint, "the same command") {
			t.Errorf("without a job: %q", hint)
		}
	}
}
