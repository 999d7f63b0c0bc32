//go:build slow

package backuprun

import (
	"errors"
	"testing"

	"holdfast/internal/dev/race"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/p2p/poll"
	"holdfast/vault"
	"holdfast/vault/holders"
	"holdfast/vault/replica"
	"holdfast/vault/replica/replicatest"
	"holdfast/vault/status"
)

// A vault that has such a code is not safe, and a backup says so before it reads anything.
func TestVaultWithACodeThatTakesNoBackup(t *testing.T) {
	race.Skip(t, race.Sequential)
	t.Parallel()
	v := ledgertest.NewVault("code", 10)
	s := vault.Over(replicatest.New(t, v))
	up := replicatest.RoomyNodes(v.Charter)
	if r := s.Holders.Room(up, nil); !r.Enough() || r.Code != nil {
		t.Errorf("code %v: %+v", s.Replica.Charter().Code, r)
	}
	replicatest.Alter(s.Replica, func(ch *ledger.Charter) { ch.Code = ledger.Code{K: 2, N: 4} })
	r := s.Holders.Room(up, nil)
	verdict := status.Status{Voters: replica.Voters{Members: 10, Quorum: 7, Able: 10}, Room: r}.Findings(poll.Standing{Freshness: ledger.FreshProven, Answers: 10, Members: 10}).Verdict()
	if r.Enough() || !errors.Is(r.Code, holders.ErrCode) || len(r.Codes) == 0 || verdict != status.VerdictNoBackups {
		t.Errorf("code 2/4: %+v, %s", r, verdict)
	}
	if _, _, err := sessionOf(s).newCommit(t.Context(), Backup{}); !errors.Is(err, holders.ErrNoBackups) {
		t.Errorf("backup: %v", err)
	}
}
