package main

import (
	"strings"
	"testing"

	"holdfast/node/drain"
)

// A script that wipes the node after node drain must stop here.
func TestUnconfirmedDrainIsNoSuccess(t *testing.T) {
	t.Parallel()
	for _, asJSON := range []bool{false, true} {
		var out strings.Builder
		d := drain.Status{Receipt: "drain.json", Unconfirmed: 2, Waits: "what to do"}
		got := explain((&app{out: &out, err: &out, json: asJSON}).endUnconfirmed(d))
		if got.exit != exitCannotStop || got.hint != d.Waits || !strings.Contains(out.String(), d.Receipt) || strings.Contains(out.String(), "safe") {
			t.Errorf("%+v after %q", got, out.String())
		}
	}
}
