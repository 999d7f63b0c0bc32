//go:build slow

package drain

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/members"
	"holdfast/node/nodeconfig"
	"holdfast/node/nodetest"
	"holdfast/node/policy"
	"holdfast/node/release"
	"holdfast/p2p/ledgerrpc"
	"holdfast/p2p/shardrpc"
	"holdfast/store"
)

// says is a member who says how many shards a node holds.
type says struct {
	b      *nodetest.Bench
	member int
	shards *int64
}

func (s says) Held(_ context.Context, vault ident.CID, nonce [16]byte, node ident.PublicKey) (ident.Signed, error) {
	m := s.b.Vault.Members[s.member]
	return ledger.SignHeld(m.Vote, ledger.Held{
		Vault: vault, Charter: s.b.Vault.Charter.CID(), Nonce: nonce, Operator: m.Operator.Public(), Clock: ledger.Millis(s.b.Clock.Now()), Node: node, Shards: *s.shards,
	})
}

// draining is a node that drains, and holds for a vault of 4 members although it is none
// of them.
type draining struct {
	*nodetest.Bench
	orders *policy.Policy
	folder string // of the operator's files
	who    *nodetest.FakeWitnesses
	left   int64             // shards that are placed here, as members say
	named  []ident.PublicKey // the holder that each member names; the other members are silent
	doubt  error             // of the node's clock
	*Drainer
}

func newDraining(t *testing.T) *draining { return drainingOn(t, nodetest.NewBench(t, 4)) }

func drainingOn(t *testing.T, b *nodetest.Bench) *draining {
	d := &draining{Bench: b, folder: t.TempDir(), named: slices.Repeat([]ident.PublicKey{keeps}, len(b.Vault.Members))}
	d.orders = nodetest.PolicyIn(t, d.folder, nodeconfig.Config{}, d.Clock.Now)
	d.Shelf.Policy = d.orders
	d.who = &nodetest.FakeWitnesses{Vault: d.Vault}
	d.Drainer = &Drainer{DrainerConfig: DrainerConfig{
		Dir: d.Home, Keys: d.Keys, Volume: d.Bench.Volume, Charters: &members.Charters{Volume: d.Bench.Volume, Witnesses: d.who, Log: d.Log}, Intent: d.orders.Intent,
		RefuseCommits: d.orders.RefuseCommits, Witnesses: d.who, Now: d.Clock.Now, Log: d.Log,
		Members: func(node ident.PublicKey) release.Placer { return names{d: d, node: node} },
		Holder:  func(_ ledger.Chain, node ident.PublicKey) Holder { return namedHolder(node) },
		Greet:   d.greet,
		Doubt:   func() error { return d.doubt },
		At: func(node ident.PublicKey) ledgerrpc.Counter {
			for i, m := range d.Vault.Members {
				if m.Node.Public() == node {
					return says{d.Bench, i, &d.left}
				}
			}
			return nil
		},
	}}
	return d
}

func (d *draining) drain(since time.Time) {
	if since.IsZero() {
		must(d.T, policy.CancelDrain(d.folder))
	} else {
		must(d.T, policy.Drain(d.folder, since))
	}
	must(d.T, d.orders.Reload(d.T.Context()))
}

// look has the drainer look once, later than before.
func (d *draining) look(t *testing.T) Status {
	t.Helper()
	d.Clock.Advance(settleEvery)
	must(t, d.runOnce(t.Context()))
	if s := d.Drainer.Status(); s != nil {
		return *s
	}
	return Status{}
}

// SPEC: A draining node that seems empty signs no more receipts for commits. It is empty only if n-q+f+1 members
// know as certified every segment of which a shard has arrived within the last hour.
func TestDrainWaitsForCommits(t *testing.T) {
	t.Parallel()
	d := newDraining(t)
	g := nodetest.Segment(t, 50_000, 1)
	s := d.Session()
	d.MustPut(s, g, 0)
	receipt := func() error {
		_, err := s.Receipt(t.Context(), nodetest.Nonce, []shardrpc.Ref{nodetest.Ref(g, 0)})
		return err
	}
	must(t, receipt())
	d.drain(d.Clock.Now())
	d.who.Says = d.Say(unknown, unknown, unknown, unknown)
	if got := d.look(t); got.Done || got.Waits == "" {
		t.Errorf("a commit is under way: %+v", got)
	}
	must(t, receipt()) // the commit goes on

	// It is certified, and this node is one of those that it names.
	d.who.Says, d.left = d.Say(certified, certified, certified), 1
	if got := d.look(t); got.Done || got.Shards != 1 {
		t.Errorf("a shard is here: %+v", got)
	}
	d.left = 0
	got := d.look(t)
	if !got.Done || got.Waits != "" || got.Receipt != filepath.Join(d.Home, receiptsName, filepath.Base(got.Receipt)) {
		t.Fatalf("moved: %+v", got)
	}
	if r, err := VerifyReceipt(got.Receipt); err != nil || len(r.Vaults) != 1 {
		t.Errorf("%+v, %v", r, err)
	}
	if err := receipt(); !errors.Is(err, shardrpc.ErrFull) {
		t.Error("a receipt of a node that has said that it is empty:", err)
	}
	d.drain(time.Time{})
	d.look(t)
	must(t, receipt())
}

// A certificate may have reached only one honest member. The others, and a liar who confirms it and
// so can have the book mark it, are a quorum that places nothing here.
func TestDrainWaitsUntilEveryQuorumKnowsACommit(t *testing.T) {
	t.Parallel()
	for name, marked := range map[string]bool{"provisional": false, "marked as certified": true} {
		t.Run(name, func(t *testing.T) {
			d := newDraining(t)
			key := d.MustPut(d.Session(), nodetest.Segment(t, 50_000, 1), 0)
			if marked {
				must(t, d.Stores().Book.MarkCertified(key.Vault, []ident.CID{key.Segment}))
			}
			d.drain(d.Clock.Now())
			d.who.Says = d.Say(certified, certified, locked, locked)
			if got := d.look(t); got.Done || got.Waits == "" {
				t.Fatal("the drain does not wait although only two of four know the certificate")
			}
			d.who.Says = d.Say(certified, certified, certified)
			if got := d.look(t); !got.Done {
				t.Error("three know it, and the shard has moved:", got.Waits)
			}
		})
	}
}

// A former member accepts no releases, so its ledger may place shards here that are needed no more.
func TestDrainOfAFormerMember(t *testing.T) {
	t.Parallel()
	d := drainingOn(t, formerMember(t, true))
	d.Clock.Advance(2 * settleTime)
	d.drain(d.Clock.Now())
	if d.left = 1; d.look(t).Done {
		t.Fatal("the drain is done although the members place a shard here")
	}
	d.left = 0
	if got := d.look(t); !got.Done {
		t.Errorf("the members place nothing here, but %d shards count", got.Shards)
	}
}

// A commit that was given up is waited for no longer than any could take.
func TestDrainForgetsWhatWasGivenUp(t *testing.T) {
	t.Parallel()
	d := newDraining(t)
	d.MustPut(d.Session(), nodetest.Segment(t, 50_000, 1), 0)
	d.drain(d.Clock.Now())
	d.who.Says = d.Say(unknown, unknown, unknown, unknown)
	if got := d.look(t); got.Done {
		t.Errorf("%+v", got)
	}
	d.Clock.Advance(settleTime)
	if got := d.look(t); !got.Done {
		t.Errorf("an hour later: %+v", got)
	}
}

// A clock that jumps ahead makes the shards of an open commit look old.
func TestDrainInDoubtWaitsForCommits(t *testing.T) {
	t.Parallel()
	d, _ := withOldShard(t)
	d.doubt, d.named = ledger.ErrClockDoubt, []ident.PublicKey{nowhere, nowhere, nowhere}
	d.who.Says = d.Say(locked, locked, locked, locked)
	if got := d.look(t); got.Done || !strings.Contains(got.Waits, ledger.ErrClockDoubt.Error()) {
		t.Fatalf("done %v: %s", got.Done, got.Waits)
	}
	d.doubt, d.Drainer = nil, NewDrainer(d.DrainerConfig)
	if got := d.look(t); got.Done {
		t.Fatal("done at once after a restart")
	}
	d.doubt = ledger.ErrClockDoubt
	d.who.Says, d.named = d.Say(certified, certified, certified), []ident.PublicKey{keeps, keeps, keeps}
	if got := d.look(t); !got.Done {
		t.Error("it is certified, and the shard has moved:", got.Waits)
	}
}

// A vault whose charter was lost with the book keeps a drain waiting, and breaks nothing.
func TestDrainWithoutCharter(t *testing.T) {
	t.Parallel()
	d := newDraining(t)
	must(t, d.Stores().Book.Found(nodetest.Segment(t, 50_000, 1).Key(nodetest.VaultA, 0), 25_000))
	d.drain(d.Clock.Now())
	if got := d.look(t); got.Done || len(got.Vaults) != 1 || got.Vaults[0].Waits == "" {
		t.Errorf("%+v", got)
	}
}

// A damaged book is replaced by an empty one, which takes a while to fill from the shelf. The
// node is not empty meanwhile.
func TestDrainWithAnEmptyBook(t *testing.T) {
	t.Parallel()
	d := newDraining(t)
	key := d.MustPut(d.Session(), nodetest.Segment(t, 50_000, 1), 0)
	must(t, d.Stores().Book.Forget(key))
	d.left = 1
	d.drain(d.Clock.Now())
	for range 2 {
		if got := d.look(t); got.Done || got.Shards != 1 {
			t.Errorf("a shard counts here: %+v", got)
		}
	}
}

// A shard that a replaced book does not list yet may belong to an open commit.
func TestDrainWithAnEmptyBookWaitsForCommits(t *testing.T) {
	t.Parallel()
	d := newDraining(t)
	must(t, d.Stores().Book.Forget(d.MustPut(d.Session(), nodetest.Segment(t, 50_000, 1), 0)))
	d.drain(d.Clock.Now())
	d.who.Says = d.Say(locked, locked, locked, locked)
	if got := d.look(t); got.Done || got.Waits == "" {
		t.Fatal("the drain does not wait for the commit")
	}
	d.who.Says = d.Say(certified, certified, certified)
	if got := d.look(t); !got.Done {
		t.Error("it is certified, and the shard has moved:", got.Waits)
	}
}

// A node that drains takes no put that could bring a lost charter back, so any session does.
func TestDrainLearnsTheCharterAgain(t *testing.T) {
	t.Parallel()
	d := newDraining(t)
	must(t, d.Stores().Book.Found(d.Key(nodetest.Segment(t, 50_000, 1).CID), 25_000))
	d.left = 1
	d.drain(d.Clock.Now())
	if got := d.look(t); got.Shards != 0 || got.Vaults[0].Waits == "" {
		t.Fatalf("without the charter: %+v", got)
	}
	d.Session()
	if got := d.look(t); got.Shards != 1 {
		t.Errorf("after a session: %+v", got)
	}
}

// A book that was replaced cannot be filled from a volume that is away, which may hold shards that count.
func TestDrainWaitsForAMissingVolume(t *testing.T) {
	t.Parallel()
	d := newDraining(t)
	path := d.AddDisk("two")
	key := d.MustPut(d.Session(), nodetest.Segment(t, 50_000, 1), 0)
	must(t, os.Rename(path, path+".away"))
	must(t, d.Bench.Volume.Watch(t.Context()))
	must(t, d.Stores().Book.Forget(key))
	d.left = 1
	d.drain(d.Clock.Now())
	if got := d.look(t); got.Done || !strings.Contains(got.Waits, "volume two") {
		t.Fatalf("while the volume is away: %+v", got)
	}
	must(t, os.Rename(path+".away", path))
	must(t, d.Bench.Volume.Watch(t.Context()))
	if got := d.look(t); got.Done || got.Shards != 1 {
		t.Errorf("when it is back: %+v", got)
	}
}

// withoutIndex puts a shard on a second volume, and loses that volume's index.
func withoutIndex(t *testing.T, b *nodetest.Bench) store.Key {
	path := b.AddDisk("two")
	key := b.MustPut(b.Session(), nodetest.Segment(t, 50_000, 1), 0)
	must(t, b.Change(nodeconfig.VolumeChange{Do: nodeconfig.VolumePause, Name: "two"}))
	must(t, os.Remove(filepath.Join(path, "index.db")))
	must(t, b.Change(nodeconfig.VolumeChange{Do: nodeconfig.VolumeResume, Name: "two"}))
	return key
}

// A bad disk may lose both index and book. Nothing lists its shards until the index is rebuilt.
func TestDrainWaitsForALostIndex(t *testing.T) {
	t.Parallel()
	d := newDraining(t)
	must(t, d.Stores().Book.Forget(withoutIndex(t, d.Bench)))
	d.left = 1
	d.drain(d.Clock.Now())
	if got := d.look(t); got.Done || got.Receipt != "" || !strings.Contains(got.Waits, "volume two") {
		t.Fatalf("without the index: done %v, %d shards, receipt %q: %s", got.Done, got.Shards, got.Receipt, got.Waits)
	}
	must(t, d.Bench.Volume.Reconcile(t.Context()))
	if got := d.look(t); got.Done || got.Shards != 1 {
		t.Errorf("when it is rebuilt: done %v, %d shards", got.Done, got.Shards)
	}
}

// Old copies of index and book look whole, and lack the vaults that came later. The drain may get
// there before the reconciliation does.
func TestDrainFindsWhatAnOldIndexLacks(t *testing.T) {
	t.Parallel()
	d := newDraining(t)
	index := filepath.Join(d.Bench.AddDisk("two"), "index.db")
	change := func(do nodeconfig.VolumeVerb) { must(t, d.Bench.Change(nodeconfig.VolumeChange{Do: do, Name: "two"})) }
	change(nodeconfig.VolumePause)
	old, err := os.ReadFile(index)
	must(t, err)
	change(nodeconfig.VolumeResume)
	key := d.Bench.MustPut(d.Bench.Session(), nodetest.Segment(t, 50_000, 1), 0)
	change(nodeconfig.VolumePause)
	must(t, os.WriteFile(index, old, 0o600))
	change(nodeconfig.VolumeResume)
	must(t, d.Stores().Book.Forget(key))
	d.left = 1
	d.drain(d.Clock.Now())
	if got := d.look(t); got.Done || got.Receipt != "" || got.Shards != 1 {
		t.Errorf("done %v, %d shards, receipt %q: %s", got.Done, got.Shards, got.Receipt, got.Waits)
	}
}
