package member_test

import (
	"errors"
	"fmt"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/ledger/member"
)

// One key for each of very many subnets leaves no subnet that has the most.
func TestManySubnetsBlockVoteKeysOnlyForATime(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	v := ledgertest.NewVault("a", 4)
	cfg := config(t.TempDir(), v, 0)
	s := open(t, cfg)
	for i := range member.MaxPendingKeys {
		must(s.Key(v.ID(), [16]byte{1}, fmt.Sprint("subnet ", i)))
	}
	if _, err := s.Key(v.ID(), ledger.KeyNonce(v.ID()), "owner"); !errors.Is(err, member.ErrFull) {
		t.Fatalf("a key in place of one that was just given: %v", err)
	}
	mustNot(t, s.Close())
	cfg.Now = later(3 * day)
	s = open(t, cfg)
	must(s.Key(v.ID(), ledger.KeyNonce(v.ID()), "owner"))
	if n := s.PendingKeys(); n != member.MaxPendingKeys {
		t.Errorf("%d keys are pending", n)
	}
}
