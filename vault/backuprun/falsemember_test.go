//go:build slow

package backuprun

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/ledger"
	"holdfast/p2p"
	"holdfast/p2p/ledgerrpc"
	"holdfast/p2p/rpc"
	"holdfast/p2p/rpc/pipenet"
	"holdfast/vault"
)

// everythingOf is what a member answers, but for what devices could not read.
type everythingOf interface {
	ledgerrpc.Reader
	ledgerrpc.Voter
	ledgerrpc.Witness
	ledgerrpc.Placer
	ledgerrpc.Auditor
	ledgerrpc.Counter
	ledgerrpc.Successor
	ledgerrpc.Docket
	ledgerrpc.Releaser
	ledgerrpc.Undoer
}

// falseMember is one member of a vault as a session sees it: it answers what the true member
// does, changed, and signs it with the member's own key.
type falseMember struct {
	*ledgerrpc.Member // the true one
	key               ident.PrivateKey
	heads             func(*ledger.Heads)
	links             func([][]byte) [][]byte
}

func (l falseMember) Heads(ctx context.Context, vault ident.CID, nonce [16]byte) (ident.Signed, error) {
	signed, err := l.Member.Heads(ctx, vault, nonce)
	if err != nil || l.heads == nil {
		return signed, err
	}
	var h ledger.Heads
	if err := wire.Decode(signed.Object, &h); err != nil {
		return signed, err
	}
	l.heads(&h)
	return ledger.SignHeads(l.key, h)
}

func (l falseMember) Links(ctx context.Context, vault ident.CID, lane ident.PublicKey, from int64, limit int) ([][]byte, error) {
	links, err := l.Member.Links(ctx, vault, lane, from, limit)
	if l.links != nil {
		links = l.links(links)
	}
	return links, err
}

// unreadBy is a member's answer to what devices could not read.
type unreadBy struct{ *ledgerrpc.Member }

func (u unreadBy) Unread(ctx context.Context, _ ident.PublicKey, vault ident.CID, shards []ledger.ShardName) ([]ledgerrpc.Readable, error) {
	return u.Member.Unread(ctx, vault, shards)
}

// between opens streams to the true nodes, but for those in whose place others stand.
type between struct {
	rpc.Opener
	false map[ident.PublicKey]bool
	own   *pipenet.Host
}

func (b between) Open(ctx context.Context, node ident.PublicKey, protocol string) (rpc.Stream, error) {
	if b.false[node] {
		return b.own.Open(ctx, node, protocol)
	}
	return b.Opener.Open(ctx, node, protocol)
}

// meets puts another in the place of a member of the vault of a session that has asked nobody
// yet. It is made of the true one and its key.
func (m interrupted) meets(t *testing.T, s *vault.Session, member ledger.Member, other func(truth *ledgerrpc.Member, key ident.PrivateKey) everythingOf) {
	t.Helper()
	m.meetsAll(t, s, []ledger.Member{member}, func(_ int, truth *ledgerrpc.Member, key ident.PrivateKey) everythingOf { return other(truth, key) })
}

// meetsAll is meets for several members.
func (m interrupted) meetsAll(t *testing.T, s *vault.Session, members []ledger.Member, other func(i int, truth *ledgerrpc.Member, key ident.PrivateKey) everythingOf) {
	t.Helper()
	m.meetsWith(t, s, members, func(i int, truth *ledgerrpc.Member) everythingOf { return other(i, truth, m.voteKey(t, members[i])) })
}

// meetsWith is meetsAll for members that need no vote key. It returns the session's way to the nodes.
func (m interrupted) meetsWith(t *testing.T, s *vault.Session, members []ledger.Member, other func(i int, truth *ledgerrpc.Member) everythingOf) rpc.Opener {
	t.Helper()
	over := rpc.Over[p2p.Stream](s.Replica.Host)
	client := ledgerrpc.NewClient(over, ledgerrpc.Limits{})
	t.Cleanup(client.Close)
	inside, replaced := pipenet.New(), map[ident.PublicKey]bool{}
	for i, member := range members {
		truth := client.Member(member.Node, s.Replica.Profile.Grant)
		l := other(i, truth)
		replaced[member.Node] = true
		at := inside.Host(member.Node)
		t.Cleanup(at.Close)
		ledgerrpc.Serve(at, ledgerrpc.Config{
			Reader: l, Voter: l, Witness: l, Placer: l, Auditor: l, Counter: l,
			Successor: l, Docket: l, Releaser: l, Undoer: l, Unread: unreadBy{truth},
			Admit: func(context.Context, ledgerrpc.Request) error { return nil },
		})
	}
	b := between{over, replaced, inside.Host(s.Replica.Device())}
	s.Replica.LedgerClient.Close()
	s.Replica.LedgerClient = ledgerrpc.NewClient(b, ledgerrpc.Limits{})
	return b
}

// voteKey reads a member's key from its node's disk.
func (m interrupted) voteKey(t *testing.T, member ledger.Member) ident.PrivateKey {
	t.Helper()
	var found string
	want := fmt.Sprintf("%x", member.Vote[:])
	err := filepath.WalkDir(m.net.Dir(), func(path string, d os.DirEntry, err error) error {
		if d != nil && d.Name() == want {
			found = path
		}
		return nil
	})
	if err != nil || found == "" {
		t.Fatalf("no key %s: %v", want, err)
	}
	p, err := os.ReadFile(found)
	if err != nil {
		t.Fatal(err)
	}
	var f struct {
		V     uint64    `cbor:"v"`
		Vault ident.CID `cbor:"vault,omitzero"`
		Nonce [16]byte  `cbor:"nonce"`
		Made  int64     `cbor:"made"`
		Seed  [32]byte  `cbor:"seed"`
		From  string    `cbor:"from,omitempty"`
	}
	if err := wire.Decode(p, &f); err != nil {
		t.Fatal(err)
	}
	return ident.NewPrivateKey(f.Seed)
}
