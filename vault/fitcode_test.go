//go:build slow

package vault

import (
	"errors"
	"strings"
	"testing"

	"holdfast/erasure"
	"holdfast/internal/dev/race"
	"holdfast/ledger/ledgertest"
	"holdfast/vault/holders"
	"holdfast/vault/replica/replicatest"
)

// A code with which members accept no backup is refused before a vault is made, with codes that
// would do, and without one that was named a right one is chosen.
func TestCreateRefusesACode(t *testing.T) {
	race.Skip(t, race.Sequential)
	t.Parallel()
	up := replicatest.RoomyNodes(ledgertest.NewVault("code", 10).Charter)
	for text, ok := range map[string]bool{"": true, "2/4": false, "3/6": true, "1/3": false, "2/8": true, "4/10": true, "6/12": true} {
		n := &newVault{now: ledgertest.Start()}
		if text != "" {
			n.Code, _ = erasure.ParseCode(text)
		}
		err := n.choose(up)
		if (err == nil) != ok || !ok && (!errors.Is(err, holders.ErrCode) || !strings.Contains(err.Error(), "possible: 4/10")) {
			t.Errorf("code %q on 10 operators: %v", text, err)
		}
	}
}
