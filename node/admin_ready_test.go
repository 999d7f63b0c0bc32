package node

import (
	"fmt"
	"testing"
)

func TestARefusalGivesOnlyItsReason(t *testing.T) {
	network := check{"network", true, "ok (3 peers)"}
	for want, answer := range map[string]string{
		"the disk is read-only": fmt.Sprintf("%v\n%v\n", check{checkVolume, false, noNewData + "the disk is read-only"}, network),
		"paused: no disk":       fmt.Sprintf("%v\n%v\n", check{checkVolume, false, "paused: no disk"}, network),
		"404 page not found":    "404 page not found\n",
	} {
		if got := reasonIn(answer); got != want {
			t.Errorf("%q gives %q", answer, got)
		}
	}
}
