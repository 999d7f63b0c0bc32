//go:build slow

package vault_test

import (
	"bytes"
	"context"
	"io"
	"sync/atomic"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/internal/ident"
	"holdfast/p2p"
	"holdfast/p2p/poll"
	"holdfast/p2p/rpc"
	"holdfast/p2p/shardrpc"
	"holdfast/vault/backuprun"
	"holdfast/vault/clienttest"
)

// slowToAsk is a line on which a question about shards takes so long. On a slow uplink it does,
// because each holder is shown the vault's charters first.
type slowToAsk struct {
	rpc.Opener
	takes time.Duration
}

func (l slowToAsk) Open(ctx context.Context, node ident.PublicKey, protocol string) (rpc.Stream, error) {
	s, err := l.Opener.Open(ctx, node, protocol)
	if err != nil {
		return nil, err
	}
	alive, end := context.WithCancel(context.WithoutCancel(ctx))
	return slowQuestions{s, l.takes, new(atomic.Bool), alive.Done(), end}, nil
}

type slowQuestions struct {
	rpc.Stream
	takes time.Duration
	asked *atomic.Bool
	ended <-chan struct{}
	end   func()
}

func (s slowQuestions) Write(p []byte) (int, error) {
	if bytes.Contains(p, []byte("\x62op\x63has")) {
		s.asked.Store(true)
	}
	return s.Stream.Write(p)
}

func (s slowQuestions) Read(p []byte) (int, error) {
	n, err := s.Stream.Read(p)
	if s.asked.Swap(false) {
		select {
		case <-time.After(s.takes):
		case <-s.ended:
			return 0, io.ErrClosedPipe
		}
	}
	return n, err
}

func (s slowQuestions) Reset() {
	s.Stream.Reset()
	s.end()
}

// backupSlowly makes a backup over such a line.
func backupSlowly(m *clienttest.Merchant, tree string, takes time.Duration) backuprun.Result {
	m.T.Helper()
	s := m.Open()
	defer s.Close()
	if _, err := s.Begin(m.T.Context()); err != nil {
		m.T.Fatal(err)
	}
	s.Replica.ShardClient.Close()
	s.Replica.ShardClient = shardrpc.NewClient(slowToAsk{rpc.Over[p2p.Stream](s.Replica.Host), takes}, shardrpc.Limits{})
	r, err := backuprun.Run(m.T.Context(), s, backuprun.Backup{Paths: []string{tree}, Program: "test"})
	if err != nil {
		m.T.Fatal(err)
	}
	return r
}

// Holders that have everything give their margin, also over a line that is slow every night.
func TestSlowLineCostsNoMargin(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	m, tree := createCoded(t, clienttest.NewNetwork(t, 4, 4), mustCode(t, "2/4")), makeTree(t, 15)
	m.Backup(tree)
	if r := backupSlowly(m, tree, poll.AskLimit+time.Second); r.Outcome() != backuprun.OutcomeDone || r.Segments > 1 {
		t.Errorf("%s, %d new segments, %+v", r.Outcome(), r.Segments, r.Durability)
	}
}

// Holders that admit a loss slowly are heard before the backup builds on it, not after.
func TestBackupAfterSlowlyAdmittedLosses(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	n := clienttest.NewNetwork(t, 4, 4)
	m, tree := createCoded(t, n, mustCode(t, "2/4")), makeTree(t, 16)
	m.Backup(tree)
	m.Restore("latest", tree) // its folders are now in the cache, so reading them shows no loss
	clienttest.RemoveShards(t, n, n.Names()[:3])
	if r := backupSlowly(m, tree, 1500*time.Millisecond); r.Outcome().Alarms() {
		t.Errorf("%s, %+v", r.Outcome(), r.Durability)
	}
	m.Restore("latest", tree)
}
