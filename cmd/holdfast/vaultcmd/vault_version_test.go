package vaultcmd

import (
	"fmt"
	"strings"
	"testing"

	"holdfast/cmd/holdfast/exit"
	"holdfast/vault/charters"
)

func TestNoHintChangesAVaultThatWasNotMade(t *testing.T) {
	got := exit.Explain(createHint(charters.ErrOldProgram))
	hint := fmt.Sprint(got.Hint)
	if got.Exit != exit.Forbidden || strings.Contains(hint, "--replace") || !strings.Contains(hint, "--absent-after 0") {
		t.Errorf("exit code %d, with the hint: %s", got.Exit.Code, hint)
	}
}
