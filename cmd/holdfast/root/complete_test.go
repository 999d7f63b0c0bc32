package root

import (
	"slices"
	"testing"
	"testing/synctest"

	"github.com/spf13/cobra"
)

func TestPlaceholder(t *testing.T) {
	for use, want := range map[string][2]string{
		"ls SNAP [PATH...]":         {"SNAP", "PATH...]"},
		"copy --to VAULT [SNAP...]": {"SNAP...]", "SNAP...]"},
		"receipt SNAP > FILE":       {"SNAP", ""},
		"restore SNAP --target DIR": {"SNAP", ""},
		"diff [--all] SNAP SNAP":    {"SNAP", "SNAP"},
	} {
		if got := [2]string{placeholder(use, 0), placeholder(use, 1)}; got != want {
			t.Errorf("%s: %q", use, got)
		}
	}
}

func TestOnlyInertWordsAreOffered(t *testing.T) {
	got := inertWords([]string{"web-01", "März", "env=a", "web-01", "", "$HOME", "a`b", "a;b", "a\nb", "a\tb", "a b", "\x1b[2J", "--apply", ":4", "_activeHelp_", "\xff"})
	if !slices.Equal(got, []string{"März", "env=a", "web-01"}) {
		t.Errorf("%q", got)
	}
}

func TestCompletionGivesUpOnAStuckDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disk := make(chan []string)
		defer close(disk)
		if got, _ := offers(func(*cobra.Command, string) []string { return <-disk }).complete(nil, nil, ""); got != nil {
			t.Errorf("%q", got)
		}
	})
}
