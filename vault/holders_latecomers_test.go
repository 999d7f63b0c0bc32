//go:build slow

package vault_test

import (
	"bytes"
	"context"
	"io"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p"
	"holdfast/p2p/ledgerrpc"
	"holdfast/p2p/rpc"
	"holdfast/p2p/shardrpc"
	"holdfast/p2p/straggler"
	"holdfast/testnet"
	"holdfast/vault"
	"holdfast/vault/backuprun"
	"holdfast/vault/clienttest"
)

// oneHangs is a network in which one node opens no stream and shows no life once it hangs. All others
// are alive, however starved the machine is.
type oneHangs struct {
	rpc.Opener
	node  ident.PublicKey
	at    string // the verb at whose first request, to any node, it begins to hang
	hangs atomic.Bool
}

func (h *oneHangs) Lag(ident.PublicKey) time.Duration { return 0 }

func (h *oneHangs) Probe(ident.PublicKey) {}

func (h *oneHangs) Life(node ident.PublicKey) (heard, due time.Time) {
	if node == h.node && h.hangs.Load() {
		return heard, due
	}
	return time.Now(), due
}

func (h *oneHangs) Open(ctx context.Context, node ident.PublicKey, protocol string) (rpc.Stream, error) {
	s, err := h.Opener.Open(ctx, node, protocol)
	if err != nil {
		return nil, err
	}
	return swallowing{s, h}, nil
}

// swallowing loses what is written to the node that hangs.
type swallowing struct {
	rpc.Stream
	h *oneHangs
}

func (s swallowing) Write(p []byte) (int, error) {
	if asks(p, s.h.at) {
		s.h.hangs.Store(true)
	}
	if s.Remote() == s.h.node && s.h.hangs.Load() {
		return len(p), nil
	}
	return s.Stream.Write(p)
}

// asks reports whether some bytes hold a request with that verb.
func asks(p []byte, verb string) bool {
	return bytes.Contains(p, append([]byte{0x62, 'o', 'p', 0x60 + byte(len(verb))}, verb...))
}

// greetAll returns when all members have said hello, which may take several tries on a starved machine.
func greetAll(t *testing.T, s *vault.Session) {
	clienttest.Eventually(t, "all members greet", func() bool {
		for _, member := range s.Replica.Charter().Members {
			if _, err := s.Replica.Host.Greet(t.Context(), member.Node); err != nil {
				return false
			}
		}
		return true
	})
}

func backUp(t *testing.T, s *vault.Session, from io.Reader) backuprun.Result {
	t.Helper()
	defer s.Close()
	if _, err := s.Begin(t.Context()); err != nil {
		t.Fatal(err)
	}
	r, err := backuprun.Run(t.Context(), s, backuprun.Backup{Name: "dump", Stream: from})
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func TestBackupNamesTheNodeThatHangsAndReportsTheTrueMargin(t *testing.T) {
	effort.Slow(t)
	m := clienttest.CreateVault(t, clienttest.NewNetwork(t, 4, 4))
	backUp(t, m.Open(), strings.NewReader("first"))
	for at, shards := range map[string]int{"heads": 3, "put": 3, "receipt": 3, "propose": 4} {
		s := m.Open()
		greetAll(t, s)
		member := s.Replica.Charter().Members[0]
		h := &oneHangs{Opener: rpc.Over[p2p.Stream](s.Replica.Host), node: member.Node, at: at}
		s.Replica.Stragglers = straggler.New(h, 50*time.Millisecond)
		s.Replica.ShardClient, s.Replica.LedgerClient = shardrpc.NewClient(h, shardrpc.Limits{}), ledgerrpc.NewClient(h, ledgerrpc.Limits{})
		r := backUp(t, s, strings.NewReader(at))
		// On a starved machine the grace may outlast the ordinary limit of the last request.
		named := slices.Contains(r.Silent, member.Name) || at != "heads" && !s.Replica.Stragglers.PassedOver(member.Node)
		if r.Durability.MinShards != shards || r.Final.Acks != 3 || r.Outcome().Alarms() || !named {
			t.Errorf("at %s: %+v, %d acks, silent: %v", at, r.Durability, r.Final.Acks, r.Silent)
		}
	}
}

type readerFunc func(p []byte) (int, error)

func (f readerFunc) Read(p []byte) (int, error) { return f(p) }

// withLatecomer makes a backup of "first". It returns a session in which a member is down, and an empty stream
// whose reading brings that member back.
func withLatecomer(t *testing.T) (s *vault.Session, late ident.PublicKey, heal io.Reader) {
	effort.Slow(t)
	n := clienttest.NewNetwork(t, 4, 4)
	m, name := clienttest.CreateVault(t, n), n.Names()[3]
	backUp(t, m.Open(), strings.NewReader("first"))
	if _, err := n.Break(t.Context(), testnet.Kill, name); err != nil {
		t.Fatal(err)
	}
	s = m.Open()
	s.Replica.Stragglers = straggler.New(&oneHangs{}, time.Minute)
	clienttest.Eventually(t, "the other members greet", func() bool {
		silent := slices.DeleteFunc(slices.Clone(s.Replica.Charter().Members), func(member ledger.Member) bool {
			_, err := s.Replica.Host.Greet(t.Context(), member.Node)
			return err == nil
		})
		late = silent[0].Node
		return len(silent) == 1
	})
	return s, late, readerFunc(func([]byte) (int, error) {
		if _, err := n.Heal(t.Context(), name); err != nil {
			return 0, err
		}
		greetAll(t, s)
		return 0, io.EOF
	})
}

func TestNodeThatAnswersLateGetsItsShards(t *testing.T) {
	s, _, heal := withLatecomer(t)
	if r := backUp(t, s, io.MultiReader(strings.NewReader("second"), heal)); r.Durability.MinShards != 4 || len(r.Silent) == 0 {
		t.Errorf("%+v, silent at first: %v", r.Durability, r.Silent)
	}
}

func TestEarlierShardsOfALatecomerCountOnlyIfItConfirmsThem(t *testing.T) {
	s, late, heal := withLatecomer(t)
	s.Replica.ShardClient = shardrpc.NewClient(confirmsNothing{rpc.Over[p2p.Stream](s.Replica.Host), late}, shardrpc.Limits{})
	if r := backUp(t, s, io.MultiReader(strings.NewReader("first"), heal)); r.Durability.MinShards > 3 {
		t.Errorf("%+v", r.Durability)
	}
}

// confirmsNothing is a network in which one node cannot be asked which shards it has.
type confirmsNothing struct {
	rpc.Opener
	node ident.PublicKey
}

func (c confirmsNothing) Open(ctx context.Context, node ident.PublicKey, protocol string) (rpc.Stream, error) {
	s, err := c.Opener.Open(ctx, node, protocol)
	if err != nil || node != c.node {
		return s, err
	}
	return withoutHas{s}, nil
}

type withoutHas struct{ rpc.Stream }

func (s withoutHas) Write(p []byte) (int, error) {
	if asks(p, "has") {
		return 0, io.ErrClosedPipe
	}
	return s.Stream.Write(p)
}
