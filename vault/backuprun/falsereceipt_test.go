//go:build slow

package backuprun

import (
	"context"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"holdfast/erasure"
	"holdfast/internal/dev/race"
	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/ledger"
	"holdfast/p2p"
	"holdfast/p2p/rpc"
	"holdfast/p2p/rpc/pipenet"
	"holdfast/p2p/shardrpc"
	"holdfast/vault"
	"holdfast/vault/holders"
	"holdfast/vault/local"
)

// forsworn is a holder that keeps nothing, and signs receipts as it likes.
type forsworn struct {
	shardrpc.Session
	s    *vault.Session
	node ledger.Member
	vote ident.PrivateKey

	mu   sync.Mutex
	rows map[ident.CID]erasure.Descriptor
	lie  func(*ledger.Receipt) (padding int)
	full bool // for this vault
}

func (f *forsworn) Open(context.Context, ident.PublicKey, ident.CID, shardrpc.Credential) (shardrpc.Session, error) {
	return f, nil
}

func (f *forsworn) Put(_ context.Context, _ shardrpc.Nonce, _ int, descriptor []byte, row io.Reader) error {
	d, err := erasure.ParseDescriptor(descriptor)
	if err != nil {
		return err
	}
	f.mu.Lock()
	f.rows[ident.SumDagCBOR(descriptor)] = d
	full := f.full
	f.mu.Unlock()
	if full {
		return shardrpc.ErrQuota
	}
	_, err = io.Copy(io.Discard, row)
	return err
}

func (f *forsworn) Has(_ context.Context, refs []shardrpc.Ref) ([]bool, error) {
	return slices.Repeat([]bool{true}, len(refs)), nil
}

func (f *forsworn) Prove(context.Context, shardrpc.Ref, int64, io.Writer) error {
	return shardrpc.ErrPaused
}

func (f *forsworn) Slice(context.Context, shardrpc.Ref, io.Writer, int64, int64) error {
	return shardrpc.ErrPaused
}

func (f *forsworn) Receipt(_ context.Context, nonce shardrpc.Nonce, refs []shardrpc.Ref) (ident.Signed, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	now := ledger.Millis(f.s.Replica.Options.Now())
	r := ledger.Receipt{
		V: 1, Vault: f.s.Replica.Vault(), Charter: f.s.Replica.Charter().CID(), Device: f.s.Replica.Device(), Node: f.node.Node, Nonce: nonce,
		Time: now, Until: now + 8*ledger.LeastHold.Milliseconds()/7,
	}
	for _, ref := range refs {
		r.Shards = append(r.Shards, ledger.ReceiptShard{Segment: ref.Segment, Index: int64(ref.Index), Shard: f.rows[ref.Segment].Shards[ref.Index]})
	}
	padded := struct {
		ledger.Receipt
		More []byte `cbor:"more,omitempty"`
	}{r, nil}
	padded.More = make([]byte, f.lie(&padded.Receipt))
	p, err := wire.Encode(padded)
	return f.vote.Sign(ledger.LabelReceipt, f.s.Replica.Vault(), p), err
}

// putForsworn puts such a holder in the place of a true one.
func putForsworn(t *testing.T, m interrupted, s *vault.Session) *forsworn {
	member := s.Replica.Charter().Members[1]
	f := &forsworn{s: s, node: member, vote: m.certifiedKey(t, s, member), rows: map[ident.CID]erasure.Descriptor{}}
	f.lie = func(*ledger.Receipt) int { return 0 }
	inside := pipenet.New()
	at := inside.Host(member.Node)
	t.Cleanup(at.Close)
	shardrpc.Serve(at, f, shardrpc.Limits{})
	s.Replica.ShardClient.Close()
	s.Replica.ShardClient = shardrpc.NewClient(between{rpc.Over[p2p.Stream](s.Replica.Host), map[ident.PublicKey]bool{member.Node: true}, inside.Host(s.Replica.Device())}, shardrpc.Limits{})
	return f
}

// A holder whose receipt the members would refuse holds nothing, and the backup is made
// without it.
func TestFalseReceipts(t *testing.T) {
	race.Skip(t, race.Sequential)
	t.Parallel()
	m := newInterrupted(t)
	s := m.begin(t)
	f := putForsworn(t, m, s)

	for _, c := range []struct {
		name    string
		missing bool
		lie     func(*ledger.Receipt) int
	}{
		{"nothing false", false, func(*ledger.Receipt) int { return 0 }},
		{"another shard", true, func(r *ledger.Receipt) int { r.Shards[0].Index ^= 1; return 0 }},
		{"another payload", true, func(r *ledger.Receipt) int { r.Shards[0].Shard = ident.SumRaw(nil); return 0 }},
		{"a promise that is over", true, func(r *ledger.Receipt) int {
			r.Time -= 2 * ledger.LeastHold.Milliseconds()
			r.Until -= 2 * ledger.LeastHold.Milliseconds()
			return 0
		}},
		{"a promise that ends before the members see it", true, func(r *ledger.Receipt) int {
			r.Until = ledger.Millis(s.Replica.Options.Now().Add(ledger.LeastLeft)) + 1
			r.Time = r.Until - ledger.LeastHold.Milliseconds()
			return 0
		}},
		{"more than a receipt says", true, func(*ledger.Receipt) int { return 1 << 20 }},
	} {
		f.lie = c.lie
		r, err := Run(t.Context(), s, Backup{Name: "f", Stream: strings.NewReader(c.name), Program: "test"})
		if err != nil {
			t.Errorf("%s: %v", c.name, err)
		} else if missing := r.Durability.Missing > 0; missing != c.missing {
			t.Errorf("%s: %d shards are missing", c.name, r.Durability.Missing)
		}
	}
}

// A holder whose certificate ends while a backup runs is left out of the entry, which members
// would refuse.
func TestCertificateEndsDuringBackup(t *testing.T) {
	race.Skip(t, race.Sequential)
	t.Parallel()
	s := newInterrupted(t).begin(t)
	c, _, err := sessionOf(s).newCommit(t.Context(), Backup{Name: "f", Stream: strings.NewReader("text"), Program: "test"})
	if err != nil {
		t.Fatal(err)
	}
	defer c.close()
	ends := s.Replica.Charter().Members[1].Node
	n := c.entries.open.nodes[ends]
	n.cert.Expires = ledger.Millis(s.Replica.Options.Now()) + 1
	c.entries.open.nodes[ends] = n
	snap, _, err := c.reader.archive(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	introduced, err := c.writer.Flush(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	p, err := c.entries.prepare(t.Context(), c.entries.open, c.writer, snap, introduced+1)
	if err != nil {
		t.Fatal(err)
	}
	if _, named := p.done.Receipts[ends]; named || len(p.done.Receipts) != 3 {
		t.Errorf("%d holders, with the one whose certificate ends: %v", len(p.done.Receipts), named)
	}
}

// Where one operator refuses, files are stored once and repair has to complete them. What is new
// when there is room again is complete.
func TestFullOperatorHasNothingStoredForEver(t *testing.T) {
	race.Skip(t, race.Sequential)
	t.Parallel()
	m := newInterrupted(t)
	s := m.begin(t)
	f := putForsworn(t, m, s)
	dir, size := t.TempDir(), int64(1<<16) // more than changes in the folders above it
	write := func(name string) {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(strings.Repeat(name, int(size))), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	backup := func() Result {
		t.Helper()
		r, err := Run(t.Context(), s, Backup{Paths: []string{dir}, Program: "test", Force: true})
		if err != nil {
			t.Fatal(err)
		}
		return r
	}
	write("a")
	f.full = true
	first := backup()
	for range 3 {
		if r := backup(); r.Snapshot.Stats.Added >= size || r.Durability.Missing == 0 {
			t.Errorf("%d bytes are stored again, %d shards are missing", r.Snapshot.Stats.Added, r.Durability.Missing)
		}
	}
	f.full = false
	dir = t.TempDir()
	write("b")
	if r := backup(); first.Durability.Missing == 0 || r.Durability.Missing != 0 {
		t.Errorf("%d shards were missing, and with room again %d are", first.Durability.Missing, r.Durability.Missing)
	}
}

// A holder that answers and proves nothing is gone, not failed, and may list every shard. One that has
// come back with its shards counts at once.
func TestGoneHoldersMustProveTheirShards(t *testing.T) {
	race.Skip(t, race.Sequential)
	t.Parallel()
	m := newMachineCoded(t, 4, erasure.Code{K: 2, N: 4}, func(local.Kit) error { return nil })
	s := m.begin(t)
	liar, members := putForsworn(t, m, s).node.Node, s.Replica.Charter().Members
	for _, c := range []struct {
		name    string
		weights []holders.NodeWeight
		want    Outcome
	}{
		{"nothing is known", nil, OutcomeDone},
		{"an honest holder is back", []holders.NodeWeight{{Node: members[0].Node, Lost: true, Failed: true}, {Node: members[2].Node, Lost: true}}, OutcomeDone},
		{"the liar is gone", []holders.NodeWeight{{Node: members[0].Node, Lost: true, Failed: true}, {Node: liar, Lost: true}}, OutcomeThin},
	} {
		s.Holders.Weights.Nodes = c.weights
		r, err := Run(t.Context(), s, Backup{Name: "f", Stream: strings.NewReader("text"), Program: "test"})
		if err != nil || r.Outcome() != c.want {
			t.Errorf("%s: %s, want %s: %+v, %v", c.name, r.Outcome(), c.want, r.Durability, err)
		}
	}
}
