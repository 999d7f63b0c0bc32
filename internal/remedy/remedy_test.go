package remedy

import (
	"testing"

	"holdfast/internal/system/shell"
)

func TestWhatDestroysIsNamedLast(t *testing.T) {
	plan := Plan{
		{Kind: "give_up", Text: "or give it up", Command: Command{"store", "add", "my disk"}.With("--accept-loss"), Destroys: true},
		{Kind: "plug_in", Text: "plug it in"},
		{Kind: "heal", Command: Command{"offsite", "run"}},
	}
	want := "plug it in; holdfast offsite run; or give it up: holdfast store add " + shell.Quote("my disk") + " --accept-loss"
	if got := plan.String(); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	if !plan.Has("wait", "heal") || plan.Has("wait") {
		t.Error("Has does not go by the kinds")
	}
}
