package member_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/ledger/member"
)

// Strangers who ask for all the vote keys that there are keep neither a vault that is here
// from the keys of its next charter, nor another network from creating one.
func TestVoteKeysAreShared(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, "many rounds by one goroutine")
	t.Parallel()
	w := newWorld(t, 4)
	s := w.stores[0]
	asked := 0
	for ; ; asked++ {
		vault := ident.SumDagCBOR([]byte(fmt.Sprint("invented ", asked)))
		if _, err := s.Key(vault, [16]byte{1}, "the adversary's network"); err != nil {
			wantErr(t, err, member.ErrFull)
			break
		}
	}
	if asked != member.MaxPendingKeys {
		t.Errorf("%d keys for one network", asked)
	}
	next := ledger.KeyNonce(w.vault.Charter.CID())
	must(s.Key(w.id(), next, "the adversary's network"))
	first := must(s.Key(ident.CID{}, [16]byte{2}, "an honest network"))
	for i := range 50 {
		must(s.Key(ident.CID{}, [16]byte{3, byte(i)}, "a third network"))
	}
	cert := must(ledger.VerifyNodeCertificate(w.vault.Members[0].Certificate))
	was := must(ledger.VerifyMemberKey(first, cert, ident.CID{}, [16]byte{2})).Vote
	again := must(s.Key(ident.CID{}, [16]byte{2}, "an honest network"))
	if must(ledger.VerifyMemberKey(again, cert, ident.CID{}, [16]byte{2})).Vote != was {
		t.Error("the honest network's key has gone")
	}
	if n := w.keys(0); n != member.MaxPendingKeys+1 {
		t.Errorf("%d keys", n)
	}
}

// Keys that nothing can need any more are destroyed without being asked for: those of a
// vault that never came, and those for the successor of a charter that has one.
func TestKeysAreSwept(t *testing.T) {
	t.Parallel()
	c := newCourt(t)
	must(c.stores[0].Key(ident.CID{}, [16]byte{1}, "a"))
	must(c.stores[0].Key(c.id(), ledger.KeyNonce(c.vault.Charter.CID()), ""))
	c.succeed(c.renewal(0, 1, 2, 3), false, 0, 1, 2, 3)
	kept := must(c.stores[0].Key(c.id(), ledger.KeyNonce(c.vault.Charter.CID()), ""))
	c.wait(member.PendingKey + time.Minute)
	c.doubt = errors.New("the clock has jumped")
	must(0, c.stores[0].SweepKeys())
	if n := c.keys(0); n != 4 {
		t.Errorf("%d keys while the clock is in doubt", n)
	}
	c.doubt = nil
	must(0, c.stores[0].SweepKeys())
	if n := c.keys(0); n != 2 {
		t.Errorf("%d keys, want the charter's and the one for its successor", n)
	}
	if again := must(c.stores[0].Key(c.id(), ledger.KeyNonce(c.vault.Charter.CID()), "")); len(again.Object) != len(kept.Object) {
		t.Error("another key")
	}
	c.device("after")
	c.wait(80 * day)
	must(c.stores[0].Key(c.id(), ledger.KeyNonce(c.vault.Charter.CID()), ""))
	c.wait(80 * day)
	must(0, c.stores[0].SweepKeys())
	if n := c.keys(0); n != 2 {
		t.Errorf("%d keys: one is gone while the last word for it is good", n)
	}
}

// A program that was killed while it made or destroyed a key leaves nothing of it, and
// starts again.
func TestKeyFilesAfterACrash(t *testing.T) {
	t.Parallel()
	v := ledgertest.NewVault("keys", 1)
	cfg := config(t.TempDir(), v, 0)
	s := open(t, cfg)
	must(s.Key(ident.CID{}, [16]byte{1}, "a"))
	must(s.Key(ident.CID{}, [16]byte{2}, "a"))
	must(0, s.Close())
	dir := filepath.Join(cfg.Dir, "keys")
	names := must(os.ReadDir(dir))
	path := filepath.Join(dir, names[0].Name())
	must(0, os.WriteFile(filepath.Join(dir, "."+names[0].Name()+".1.tmp"), must(os.ReadFile(path)), 0o600))
	must(0, os.WriteFile(path, make([]byte, 1024), 0o600)) // overwritten, and not removed yet
	open(t, cfg)
	if left := must(os.ReadDir(dir)); len(left) != 1 || left[0].Name() != names[1].Name() {
		t.Errorf("%d files are left", len(left))
	}
}

// Neither accepting a vault nor asking for losses takes a stranger's keys out of the limit.
func TestVoteKeysStayWithinTheLimit(t *testing.T) {
	t.Parallel()
	v := ledgertest.NewVault("invented", 1)
	cfg := config(t.TempDir(), v, 0)
	cfg.Vote = ledgertest.Key("not the key in the charter")
	s := open(t, cfg)
	for i := range byte(4) {
		must(s.Key(v.ID(), [16]byte{1, i}, "a network"))
	}
	must(s.Accept(v.Signed))
	if n := s.PendingKeys(); n != 3 {
		t.Errorf("%d keys count after the vault was accepted, want all but one", n)
	}
	before := s.PendingKeys()
	must(s.Loss(v.ID(), [16]byte{2}))
	must(s.Loss(v.ID(), ledger.KeyNonce(v.ID())))
	if n := s.PendingKeys() - before; n != 1 {
		t.Errorf("%d keys of losses count, want the one with an arbitrary nonce", n)
	}
}

// The nonce of a succession is public. A stranger asks for it first, and has its key evicted
// after the owner has put the node's answer into the successor.
func TestStrangersEvictNoKeyOfASuccessor(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, "many rounds by one goroutine")
	t.Parallel()
	for _, role := range []string{"member", "new member"} {
		t.Run(role, func(t *testing.T) {
			v, now := ledgertest.NewVault("victim", 4), ledgertest.Start()
			owner, node := v.OwnerLane(), v.Members[0]
			if role == "new member" {
				node = ledgertest.NewMember("newcomer")
			}
			s := open(t, member.Config{Dir: t.TempDir(), Operator: node.Operator.Public(), Node: node.Node.Public(), Vote: node.Vote, Now: func() time.Time { return now }})
			for i := range member.MaxPendingKeys - 1 {
				must(s.Key(ident.CID{}, [16]byte{byte(i), byte(i >> 8)}, "stranger"))
			}
			now = now.Add(time.Second)
			unchanged := func(*ledger.Charter) {}
			nonce := ledger.KeyNonce(v.Charter.CID())
			if role == "member" {
				nonce = ledger.KeyNonce(v.Next(unchanged).CID())
			}
			must(s.Key(v.ID(), nonce, "stranger"))
			m := node.Listed()
			if role == "member" {
				must(s.Accept(v.Signed))
				succeedBy(t, s, v, owner, unchanged)
			}
			cert := must(ledger.VerifyNodeCertificate(node.Certificate))
			m.Vote = must(ledger.VerifyMemberKey(must(s.Key(v.ID(), nonce, "owner")), cert, v.ID(), nonce)).Vote
			flooded := v.ID()
			if role == "member" {
				flooded = ident.CID{}
			}
			for i := range byte(3) {
				must(s.Key(flooded, [16]byte{1, i}, "stranger's second network"))
			}
			must(s.Accept(v.Signed))
			change := with(m)
			if role == "member" {
				change = func(c *ledger.Charter) { c.Members[0] = m }
			}
			succeedBy(t, s, v, owner, change)
			if _, lost := s.VotesLost(v.ID()); lost {
				t.Error("the key that the charter names is destroyed")
			}
		})
	}
}

// A future member keeps its key for as long as its last answer is good.
func TestKeyOfANewMemberOutlastsItsWord(t *testing.T) {
	t.Parallel()
	v, now := ledgertest.NewVault("keys", 1), ledgertest.Start()
	cfg := config(t.TempDir(), v, 0)
	cfg.Now = func() time.Time { return now }
	s := open(t, cfg)
	for range 2 {
		must(s.Key(v.ID(), ledger.KeyNonce(v.ID()), "owner"))
		now = now.Add(ledger.WordLife)
	}
	mustNot(t, s.SweepKeys())
	if n := s.PendingKeys(); n != 1 {
		t.Errorf("%d keys", n)
	}
}

// Invented vaults give their places at a holder back within an hour, and others take them.
func TestVaultsThatLeftPileUpNoKeys(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 4)
	s, held := w.stores[0], ident.SumDagCBOR([]byte("held"))
	must(s.Key(w.id(), [16]byte{1}, ""))
	must(s.Key(held, [16]byte{1}, ""))
	must(s.Key(ident.SumDagCBOR([]byte("within the limit")), [16]byte{1}, "a network"))
	others := w.keys(0)
	for i := range byte(5) {
		must(s.Key(ident.SumDagCBOR([]byte{i}), [16]byte{1}, ""))
	}
	for _, keep := range []int{5, 2, 0} {
		must(0, s.TrimKeys(keep, func(vault ident.CID) bool { return vault == held }))
		if n := w.keys(0) - others; n != keep {
			t.Errorf("%d keys of vaults that have left, want %d", n, keep)
		}
	}
}

// A stranger with many networks could empty the limit with each vault that he invents.
func TestAcceptedVaultExemptsFewKeys(t *testing.T) {
	t.Parallel()
	v := ledgertest.NewVault("invented", 1)
	s := open(t, config(t.TempDir(), v, 0))
	for i := range 10 {
		must(s.Key(v.ID(), [16]byte{1}, fmt.Sprint("network ", i)))
	}
	must(s.Accept(v.Signed))
	if n := s.PendingKeys(); n != 6 {
		t.Errorf("%d of 10 keys count toward the limit", n)
	}
}
