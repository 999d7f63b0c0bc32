//go:build slow

package backuprun

import (
	"context"
	"errors"
	"strings"
	"sync/atomic"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/ledgerrpc"
	"holdfast/p2p/poll"
	"holdfast/vault"
	"holdfast/vault/charters"
	"holdfast/vault/local"
	"holdfast/vault/status"
)

// failing is a member whose disk goes away when it is to freeze, or earlier.
type failing struct {
	*ledgerrpc.Member
	gone *atomic.Bool
}

func (f failing) Heads(ctx context.Context, vault ident.CID, nonce [16]byte) (ident.Signed, error) {
	if f.gone.Load() {
		return ident.Signed{}, ledgerrpc.ErrPaused
	}
	return f.Member.Heads(ctx, vault, nonce)
}

func (failing) Freeze(context.Context, ident.CID, ident.Signed) (ident.Signed, error) {
	return ident.Signed{}, ledgerrpc.ErrPaused
}

// changeWithTwoFailing tries a change in which two of four members fail. Gone says that they fail even to sign their heads.
func changeWithTwoFailing(t *testing.T, m interrupted, kit local.Kit, gone *atomic.Bool, c charters.Change) error {
	s, err := vault.Open(t.Context(), m.home, "shop", m.opts)
	must(t, err)
	defer s.Close()
	m.meetsWith(t, s, s.Replica.Charter().Members[:2], func(_ int, truth *ledgerrpc.Member) everythingOf { return failing{truth, gone} })
	_, err = s.Charters.Change(t.Context(), kit.Entropy, c)
	return err
}

func nextBackupOf(t *testing.T, m interrupted) status.Status {
	s, err := vault.Open(t.Context(), m.home, "shop", m.opts)
	must(t, err)
	defer s.Close()
	_, err = s.Replica.Sync(t.Context())
	must(t, err)
	st, err := s.Inspector.Status(t.Context(), 0)
	must(t, err)
	return st
}

func TestAChangeWithoutAQuorumFreezesNoOne(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	var kit local.Kit
	m := newMachine(t, func(k local.Kit) error { kit = k; return nil })
	var gone atomic.Bool
	leaveAfterSync := func(*ledger.Charter) error { gone.Store(true); return nil }
	for name, c := range map[string]charters.Change{
		"renewal": {Renew: true}, "rotation": {Rotate: true}, "thaw": {Thaw: true},
		"rules":                {Alter: func(ch *ledger.Charter) error { ch.Retention += 3600; return nil }},
		"gone during the call": {Renew: true, Alter: leaveAfterSync},
	} {
		gone.Store(name != "gone during the call")
		err := changeWithTwoFailing(t, m, kit, &gone, c)
		if !errors.Is(err, poll.ErrNoQuorum) || errors.Is(err, charters.ErrUnfinished) || !strings.Contains(err.Error(), "nothing was changed") {
			t.Errorf("%s: %v", name, err)
		}
		if st := nextBackupOf(t, m); st.Frozen != 0 {
			t.Fatalf("%s has frozen %d members", name, st.Frozen)
		}
	}
}

func TestAChangeThatFailsLaterSaysThatBackupsAreStopped(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	var kit local.Kit
	m := newMachine(t, func(k local.Kit) error { kit = k; return nil })
	err := changeWithTwoFailing(t, m, kit, new(atomic.Bool), charters.Change{Rotate: true})
	if !errors.Is(err, charters.ErrUnfinished) || !strings.Contains(err.Error(), "backups are stopped") {
		t.Errorf("the change: %v", err)
	}
	if st := nextBackupOf(t, m); !st.StoppedByChange() || st.NextForBackups(poll.Standing{}).Kind != status.StepFinishChange {
		t.Errorf("%d members are frozen, and the next step is %+v", st.Frozen, st.NextForBackups(poll.Standing{}))
	}
	s := m.begin(t)
	_, err = s.Charters.Change(t.Context(), kit.Entropy, charters.Change{Renew: true})
	s.Close()
	must(t, err)
	storeText(t, m.begin(t), Backup{Name: "after"}, 1)
}
