//go:build slow

package vault

import (
	"errors"
	"strings"
	"testing"

	"holdfast/erasure"
	"holdfast/internal/dev/race"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/vault/holders"
	"holdfast/vault/replica"
	"holdfast/vault/replica/poll"
	"holdfast/vault/replica/replicatest"
	"holdfast/vault/status"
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

// A vault that has such a code is not safe, and a backup says so before it reads anything.
func TestVaultWithACodeThatTakesNoBackup(t *testing.T) {
	race.Skip(t, race.Sequential)
	t.Parallel()
	v := ledgertest.NewVault("code", 10)
	s := newSession(replicatest.New(t, v))
	up := replicatest.RoomyNodes(v.Charter)
	if r := s.Holders.Room(up, nil); !r.Enough() || r.Code != nil {
		t.Errorf("code %v: %+v", s.Charter().Code, r)
	}
	replicatest.Alter(s.Replica, func(ch *ledger.Charter) { ch.Code = ledger.Code{K: 2, N: 4} })
	r := s.Holders.Room(up, nil)
	verdict := status.Status{Voters: replica.Voters{Members: 10, Quorum: 7, Able: 10}, Room: r}.Findings(poll.Standing{Freshness: ledger.FreshProven, Answers: 10, Members: 10}).Verdict()
	if r.Enough() || !errors.Is(r.Code, holders.ErrCode) || len(r.Codes) == 0 || verdict != status.VerdictNoBackups {
		t.Errorf("code 2/4: %+v, %s", r, verdict)
	}
	if _, _, err := s.newCommit(t.Context(), Backup{}); !errors.Is(err, holders.ErrNoBackups) {
		t.Errorf("backup: %v", err)
	}
}
