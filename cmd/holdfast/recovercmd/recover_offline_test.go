//go:build slow

package recovercmd

import (
	"strings"
	"testing"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/snapshot"
	"holdfast/vault/catalog"
)

func TestFailingDiskGetsTheWholeCommand(t *testing.T) {
	var said strings.Builder
	long := strings.Repeat("d", 500)
	d := deadDisks{App: &cli.App{Err: &said, Args: []string{"recover", "--offline", "--from", long}}}
	if d.warnOfFailing("disk"); !strings.Contains(said.String(), "holdfast recover --offline --from "+long+" --copy-to DIR\n") {
		t.Error(said.String())
	}
}

func TestInspectionFailsWhereARecoveryLeavesFilesOut(t *testing.T) {
	emptied := []catalog.Snapshot{{Info: snapshot.Snapshot{Emptied: [][]byte{[]byte("/srv/shop")}}}}
	for name, c := range map[string]struct {
		recoverable
		fails bool
	}{
		"an unfinished source":   {recoverable{sub: "/", skipped: 1}, true},
		"an emptied source":      {recoverable{snaps: emptied, sub: "/"}, true},
		"a path beside that one": {recoverable{snaps: emptied, sub: "/srv/letters"}, false},
	} {
		err := c.leftOut()
		if fails := err != nil && exit.Explain(err).Exit == exit.Unread; fails != c.fails {
			t.Errorf("%s: %v", name, err)
		}
	}
}
