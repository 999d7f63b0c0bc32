//go:build slow

package health

import (
	"testing"
	"time"

	"holdfast/placement/holdings"
	"holdfast/vault/status"
)

func TestWhatThisMachineWouldTakeAlongIsNotCalledSafe(t *testing.T) {
	elsewhere := holdings.Copy{Complete: time.Unix(1, 0), Remote: true, Keyed: true}
	nearby := holdings.Copy{Complete: time.Unix(1, 0), Keyed: true}
	for _, c := range []struct {
		here   status.OnlyHere
		copies []holdings.Copy
		want   string
	}{
		{status.OnlyHere{}, nil, "safe: "},
		{status.OnlyHere{Kit: true}, nil, "kit still here: "},
		{status.OnlyHere{Nodes: true}, nil, "all nodes on this machine: "},
		{status.OnlyHere{Nodes: true}, []holdings.Copy{nearby}, "all nodes on this machine: "},
		{status.OnlyHere{Nodes: true}, []holdings.Copy{elsewhere}, "safe: "},
	} {
		st := status.Status{OnlyHere: c.here}
		st.CountCopies(c.copies, false)
		if got := SafeLabel(st); got != c.want {
			t.Errorf("%+v: %q", c, got)
		}
	}
}
