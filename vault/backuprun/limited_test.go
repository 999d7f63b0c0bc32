//go:build slow

package backuprun

import (
	"context"
	"strings"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/ledgerrpc"
	"holdfast/testnet"
	"holdfast/vault/status"
)

// withoutRoom is a member that answers everything, and refuses each proposal.
type withoutRoom struct {
	*ledgerrpc.Member
	refusal error
}

func (w withoutRoom) Propose(context.Context, ident.CID, ident.Signed, ident.Signed, []byte) (ident.Signed, error) {
	return ident.Signed{}, w.refusal
}

func TestFullLedgersAreNotSafe(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	m := newInterrupted(t)
	for _, step := range []struct {
		refusals []error
		want     status.Verdict
	}{
		{[]error{ledgerrpc.ErrFull, ledger.ErrTooLarge}, status.VerdictNoBackups},
		{[]error{ledgerrpc.ErrFull}, status.VerdictSafe},
		{[]error{ledgerrpc.ErrFull, ledger.ErrReceipt}, status.VerdictSafe}, // one member may lie
	} {
		s := m.opened(t)
		m.meetsAll(t, s, s.Replica.Charter().Members[:len(step.refusals)], func(i int, truth *ledgerrpc.Member, _ ident.PrivateKey) everythingOf {
			return withoutRoom{truth, step.refusals[i]}
		})
		_, err := s.Begin(t.Context())
		must(t, err)
		_, err = Run(t.Context(), s, Backup{Name: "f", Stream: strings.NewReader("more"), Program: "test"})
		if (err != nil) != (len(step.refusals) > 1) {
			t.Fatalf("backup despite %v: %v", step.refusals, err)
		}
		s.Close()
		s = m.opened(t)
		standing, err := s.Replica.Sync(t.Context())
		must(t, err)
		st, err := s.Inspector.Status(t.Context(), status.StatusSamples)
		if got := st.Findings(standing).Verdict(); err != nil || got != step.want {
			t.Errorf("after %v the verdict is %s: %v", step.refusals, got, err)
		}
		s.Close()
	}
}

// With one member away, a single full ledger stops every backup.
func TestFullLedgerBesideAnAbsentMember(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	m := newInterrupted(t)
	s := m.opened(t)
	defer s.Close()
	members := s.Replica.Charter().Members
	_, err := m.net.Break(t.Context(), testnet.Kill, "operator="+members[0].Name)
	must(t, err)
	m.meets(t, s, members[1], func(truth *ledgerrpc.Member, _ ident.PrivateKey) everythingOf {
		return withoutRoom{truth, ledgerrpc.ErrFull}
	})
	standing, err := s.Begin(t.Context())
	must(t, err)
	if _, err := Run(t.Context(), s, Backup{Name: "f", Stream: strings.NewReader("more"), Program: "test"}); err == nil {
		t.Fatal("the backup has succeeded")
	}
	st, err := s.Inspector.Status(t.Context(), status.StatusSamples)
	if got := st.Findings(standing).Verdict(); err != nil || got.Safe() {
		t.Errorf("the verdict is %s: %v", got, err)
	}
}
