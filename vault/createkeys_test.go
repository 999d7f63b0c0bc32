//go:build slow

package vault

import (
	"errors"
	"strings"
	"testing"

	"holdfast/internal/dev/race"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/vault/charters"
)

// A node that names another member's key for a new vault keeps nobody from making it: the vault
// takes the key of the node's certificate. If that is another's as well, both are named.
func TestNewVaultTakesNoKeyTwice(t *testing.T) {
	race.Skip(t, race.Sequential)
	t.Parallel()
	key := func(i byte) ident.PublicKey { return ident.NewPrivateKey([32]byte{i}).Public() }
	for name, c := range map[string]struct {
		certified, gives byte // the vote key of the first member: in its certificate, and as it says
		want             byte // 0: there is no vault with it
	}{
		"its own":                              {30, 1, 1},
		"another's new key":                    {30, 2, 30},
		"another's certified key":              {30, 31, 30},
		"another's node":                       {30, 21, 30},
		"certified with another's, gives good": {31, 1, 1},
		"certified with another's node's":      {21, 2, 0},
		"certified with another's operator's":  {11, 21, 0},
	} {
		n := &newVault{}
		n.Options = n.Options.WithDefaults()
		warned := 0
		n.Options.Warn = func(string) { warned++ }
		var answers []poll.Answer[charters.OwnKey]
		for i := range 3 {
			m := ledger.Member{Name: string(rune('A' + i)), Operator: key(byte(10 + i)), Node: key(byte(20 + i)), Vote: key(byte(30 + i))}
			own := byte(i + 1)
			if i == 0 {
				m.Vote, own = key(c.certified), c.gives
			}
			n.plan.Members = append(n.plan.Members, m)
			answers = append(answers, poll.Answer[charters.OwnKey]{Member: m, Value: charters.OwnKey{Vote: key(own)}})
		}
		err := n.takeVoteKeys(answers)
		if c.want == 0 {
			if !errors.Is(err, charters.ErrTaken) || !strings.Contains(err.Error(), "operators A and B") {
				t.Errorf("%s: %v", name, err)
			}
			continue
		}
		if err != nil || n.plan.Members[0].Vote != key(c.want) || warned > 0 == (c.want == 1) {
			t.Errorf("%s: %v, %d warnings", name, err, warned)
		}
	}
}
