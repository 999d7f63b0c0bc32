//go:build slow

package backuprun

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"holdfast/erasure"
	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p"
	"holdfast/p2p/ledgerrpc"
	"holdfast/p2p/rpc"
	"holdfast/p2p/shardrpc"
	"holdfast/vault"
	"holdfast/vault/local"
	"holdfast/vault/status"
)

// withholding is the way to holders of which some answer everything but reads.
type withholding struct {
	rpc.Opener
	nodes []ident.PublicKey
}

func (w withholding) Open(ctx context.Context, node ident.PublicKey, protocol string) (rpc.Stream, error) {
	s, err := w.Opener.Open(ctx, node, protocol)
	if err == nil && slices.Contains(w.nodes, node) {
		s = withoutReads{s}
	}
	return s, err
}

// withoutReads breaks off at a request for get or range.
type withoutReads struct{ rpc.Stream }

func (s withoutReads) Write(p []byte) (int, error) {
	if bytes.Contains(p, []byte("\x62op\x63get")) || bytes.Contains(p, []byte("\x62op\x65range")) {
		s.Reset()
		return 0, io.ErrClosedPipe
	}
	return s.Stream.Write(p)
}

// faulting is a member that reports these holders, or gives no report if there are none.
type faulting struct {
	*ledgerrpc.Member
	key    ident.PrivateKey
	report ledger.AuditReport
}

func (f faulting) Audits(_ context.Context, _ ident.CID, nonce [16]byte, _ ident.PublicKey) (ident.Signed, error) {
	if f.report.Holders == nil {
		return ident.Signed{}, rpc.ErrInternal
	}
	f.report.Nonce = nonce
	return ledger.SignAuditReport(f.key, f.report)
}

// A holder that answers the verb audit and refuses reads is gone for the members, with no shard missing.
// Neither status nor a backup may count on it, while one that has come back counts at once.
func TestHostagesCountTowardNoMargin(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	m := newMachineCoded(t, 4, erasure.Code{K: 2, N: 4}, func(local.Kit) error { return nil })
	backup := func(s *vault.Session) Outcome {
		r, err := Run(t.Context(), s, Backup{Name: "f", Stream: strings.NewReader("text"), Program: "test"})
		if err != nil {
			t.Fatal(err)
		}
		return r.Outcome()
	}
	first := m.begin(t)
	backup(first)
	members := first.Replica.Charter().Members
	first.Close()
	for _, c := range []struct {
		name                string
		hostages, reporters int
		verdict             status.Verdict
		outcome             Outcome
	}{
		{"they are back", 0, 4, status.VerdictSafe, OutcomeDone},
		{"two withhold", 2, 4, status.VerdictMissing, OutcomeThin},
		{"only f+1 members report", 2, 2, status.VerdictMissing, OutcomeThin},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := m.withHostages(t, members[:2], c.hostages, c.reporters)
			st, err := s.Inspector.Status(t.Context(), status.StatusSamples)
			standing, _ := s.Replica.Sync(t.Context())
			if got := st.Findings(standing).Verdict(); err != nil || got != c.verdict {
				t.Errorf("status says %s, and that %d operators may fail: %v", got, st.Withstands, err)
			}
			if got := backup(s); got != c.outcome {
				t.Errorf("the backup is %s, want %s", got, c.outcome)
			}
		})
	}
}

// A backup that reuses nothing has only receipts for its margin, and a holder that refuses reads signs those too.
func TestReceiptsOfHostagesMakeNoMargin(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	for hostages, want := range []Outcome{OutcomeDone, OutcomeDone, OutcomeThin} {
		t.Run(fmt.Sprint(hostages, " withhold"), func(t *testing.T) {
			m := newMachineCoded(t, 4, erasure.Code{K: 2, N: 4}, func(local.Kit) error { return nil })
			first := m.begin(t)
			members := first.Replica.Charter().Members
			first.Close()
			s := m.withHostages(t, members[:2], hostages, 4)
			r, err := Run(t.Context(), s, Backup{Name: "f", Stream: strings.NewReader("text"), Program: "test"})
			must(t, err)
			if got := r.Outcome(); got != want || r.Durability.MinShards > 4-hostages {
				t.Errorf("the backup is %s with %d shards, want %s", got, r.Durability.MinShards, want)
			}
		})
	}
}

// Two holders of four confirm every shard, against the members' findings. A backup must say what a status says.
func TestListsOfFaultedHoldersMakeNoMargin(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	for _, c := range []struct {
		name     string
		finding  ledger.HolderReport
		hostages int
	}{
		{"failed, and announced to be away", ledger.HolderReport{State: ledger.HolderAway, Failed: 1, Shards: 2, Missing: 2}, 0},
		{"failed, and silent to members", ledger.HolderReport{State: ledger.HolderSuspect, Failed: 1, Shards: 2, Missing: 2}, 0},
		{"not yet failed, and unable to show its shards", ledger.HolderReport{State: ledger.HolderOK, Shards: 2, Missing: 1}, 2},
	} {
		t.Run(c.name, func(t *testing.T) {
			m := newMachineCoded(t, 4, erasure.Code{K: 2, N: 4}, func(local.Kit) error { return nil })
			first := m.begin(t)
			members := first.Replica.Charter().Members
			_, err := Run(t.Context(), first, Backup{Name: "f", Stream: strings.NewReader("text"), Program: "test"})
			must(t, err)
			first.Close()
			s := m.withFinding(t, c.finding, members[:2], c.hostages, 4)
			st, err := s.Inspector.Status(t.Context(), status.StatusSamples)
			must(t, err)
			r, err := Run(t.Context(), s, Backup{Name: "f", Stream: strings.NewReader("text"), Program: "test"})
			must(t, err)
			if st.Withstands != 0 || r.Outcome() != OutcomeThin {
				t.Errorf("status lets %d operators fail, and the backup is %s with %d shards", st.Withstands, r.Outcome(), r.Durability.MinShards)
			}
		})
	}
}

// withHostages begins a session to which the last members report some holders as gone. The first of those withhold.
func (m interrupted) withHostages(t *testing.T, gone []ledger.Member, hostages, reporters int) *vault.Session {
	t.Helper()
	return m.withFinding(t, ledger.HolderReport{State: ledger.HolderGone, Weight: ledger.FullWeight}, gone, hostages, reporters)
}

// withFinding is withHostages with any finding about those holders.
func (m interrupted) withFinding(t *testing.T, finding ledger.HolderReport, about []ledger.Member, hostages, reporters int) *vault.Session {
	t.Helper()
	s := m.begin(t)
	ch, way := s.Replica.Charter(), withholding{Opener: rpc.Over[p2p.Stream](s.Replica.Host)}
	var found []ledger.HolderReport
	for i, h := range about {
		finding.Node = h.Node
		found = append(found, finding)
		if i < hostages {
			way.nodes = append(way.nodes, h.Node)
		}
	}
	m.meetsAll(t, s, ch.Members, func(i int, truth *ledgerrpc.Member, key ident.PrivateKey) everythingOf {
		r := ledger.AuditReport{Vault: ch.ID(), Charter: ch.CID(), Operator: ch.Members[i].Operator, Clock: ledger.Millis(s.Replica.Options.Now())}
		if i >= len(ch.Members)-reporters {
			r.Holders = found
		}
		return faulting{truth, key, r}
	})
	s.Replica.ShardClient.Close()
	s.Replica.ShardClient = shardrpc.NewClient(way, shardrpc.Limits{})
	if err := os.RemoveAll(filepath.Join(s.Replica.Home.CacheDir(s.Replica.Vault()), "weights")); err != nil { // as after a day
		t.Fatal(err)
	}
	s.Holders.Weights.Nodes = nil
	s.Holders.LearnWeights(t.Context())
	return s
}
