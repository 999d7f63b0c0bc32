//go:build slow

package linesearch

import (
	"flag"
	"fmt"
	"os"
	"slices"
	"testing"
	"time"

	"holdfast/internal/dev/virtualnet"
	"holdfast/testnet/stories/streettest"
)

var uplink = flag.Int64("mbit", 0, "the uplinks of TestMeasured, in Mbit/s; without it, that test does not run")

// shaped returns the line of tc tbf with a latency of 300 ms.
func shaped(mbit int64) virtualnet.Line {
	return virtualnet.Line{Up: mbit * virtualnet.Mbit, Down: 1000 * virtualnet.Mbit, Queue: 300 * time.Millisecond}
}

func TestThreeShopsBackUpOverASlowLine(t *testing.T) {
	playOne(t, operation{name: "backup", run: (*world).backUp}, story{shops: 3, files: 24 * mb}, shaped(10))
}

func TestALargeObjectIsPutOverASlowLine(t *testing.T) {
	playOne(t, operation{name: "put", run: (*world).put}, story{shops: 8, object: 9 * mb}, shaped(1))
}

// TestMeasured gives the figures of docs/reference/measured.md.
func TestMeasured(t *testing.T) {
	if *uplink == 0 {
		t.Skip("it needs -mbit")
	}
	line := shaped(*uplink)
	repair := operation{name: "repair", run: func(w *world) load {
		w.quickly(func() { w.backUp() })
		w.welcome()
		dead := w.Shops[w.shops-1]
		return w.rebuild(dead, dead.StopNode, []string{"--replace", dead.Name + "=" + w.newcomer.NodeStatus().Operator})
	}}
	playOne(t, operation{name: "backup", run: (*world).backUp}, story{shops: 3, files: 24 * mb}, line)
	playOne(t, repair, story{shops: 5, files: 32 * mb}, line)
}

// playOne plays one operation among shops with equal lines, in its own process.
func playOne(t *testing.T, op operation, drawn story, line virtualnet.Line) {
	only := "-test.run=^" + t.Name() + "$/^" + op.name + "$"
	t.Run(op.name, func(t *testing.T) {
		if os.Getenv(envPlays) == "" {
			playApart(t, only, fmt.Sprint("-mbit=", *uplink))
			return
		}
		drawn.lines = slices.Repeat([]virtualnet.Line{line}, drawn.shops+1)
		streettest.Play(t, 1, func(s *streettest.Street) { newWorld(s, drawn).perform(op) })
	})
}
