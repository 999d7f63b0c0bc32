package concern

import (
	"testing"

	"holdfast/internal/remedy"
)

func TestThePlanIsWhatTheNextStepWords(t *testing.T) {
	c := Concern{}.With(remedy.Remedy{Kind: "plug_in", Text: "plug it in"}, remedy.Remedy{Kind: "heal", Command: remedy.Command{"repair"}}.After("then: "))
	if c.Next != "plug it in; then: holdfast repair" || !c.Plan().Has("heal") {
		t.Errorf("%q has the plan %#v", c.Next, c.Plan())
	}
	if again := (Concern{}).With(c.Plan()...); !again.Equal(c) {
		t.Errorf("%#v differs from %#v", again, c)
	}
	c.Next = "call the operator"
	if plan := c.Plan(); plan.Has("plug_in", "heal") || plan.String() != c.Next {
		t.Errorf("%q has the plan %#v", c.Next, plan)
	}
}
