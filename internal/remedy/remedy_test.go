package remedy

import (
	"encoding/json"
	"reflect"
	"strings"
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

func TestCommandsStayValuesInsideOfSentences(t *testing.T) {
	look := Stepf("look into %s with %v", "{command}", Command{"ls", "a b"}).When("if it is there")
	both := Stepf("%v; then %v", Plan{look, {}}, Command{"status"}).Then(", or %v", Command{"check"})
	got := Completer(func(c Command) Command { return c.With("-v") }).Sprintf("next: %v", both)
	want := "next: if it is there, look into {command} with holdfast ls " + shell.Quote("a b") + " -v; then holdfast status -v, or holdfast check -v"
	if got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	if both.String() != strings.ReplaceAll(strings.TrimPrefix(want, "next: "), " -v", "") {
		t.Errorf("printing has changed the step: %v", both)
	}
}

func TestRemedySurvivesJSON(t *testing.T) {
	sent := Stepf("run %v, and then %v", Command{"repair"}, Command{"status"}).When("if it is up").As("heal")
	p, err := json.Marshal(sent)
	if err != nil || !strings.Contains(string(p), `"text":"if it is up, run {command}, and then {command}"`) {
		t.Fatalf("%s: %v", p, err)
	}
	var got Remedy
	if err := json.Unmarshal(p, &got); err != nil || !reflect.DeepEqual(got, sent) {
		t.Errorf("got %#v, want %#v: %v", got, sent, err)
	}
}
