//go:build slow

package participants

import (
	"testing"
	"time"

	"holdfast/internal/dev/powercut"
	"holdfast/p2p/network"
)

func TestTheListSurvivesAPowerCut(t *testing.T) {
	disk := powercut.New(t)
	list := must(network.Found(keyOf("node"), certOf("bakery", "node"), keyOf("pass").Public(), time.Unix(1_800_000_000, 0)))
	if err := Install(disk.Dir, list); err != nil {
		t.Fatal(err)
	}
	disk.WantFlushed(t, "saving the list")
}
