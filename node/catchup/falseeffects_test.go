//go:build slow

package catchup

import (
	"fmt"
	"path/filepath"
	"testing"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/ledger"
	"holdfast/ledger/custody"
	"holdfast/ledger/ledgertest"
	"holdfast/ledger/member"
	"holdfast/node/nodetest"
)

// offer hands the member that is behind an entry which only a former quorum has certified. It may refuse.
func (c *couple) offer(l *ledgertest.Lane, s ledgertest.Step) {
	if c.Away.Stores().Member.Adopt(c.Away.Vault.ID(), ident.PublicKey{}, c.Away.Vault.Link(s)) == nil {
		l.Advance(s)
	}
}

// succeed brings a successor into force, and has the member that is behind catch up.
func (c *couple) succeed(told ...*nodetest.Bench) {
	v := c.Away.Vault
	link := v.Succeed(c.Owner, v.Next(nil), false, c.Lane)
	for _, b := range append(told, c.There) {
		must(c.T, b.Stores().Member.Adopt(v.ID(), ident.PublicKey{}, link))
	}
	for range 2 {
		must(c.T, c.puller.runOnce(c.T.Context()))
	}
	c.wantEqual()
}

// A lane under any key will do. Taking its entries back must not undo those of the owner.
func TestFalsePastUndoesNoRevocation(t *testing.T) {
	t.Parallel()
	c := newCouple(t)
	v, stolen := c.Away.Vault, ledgertest.Key("stolen")
	invented := v.Lane(ledgertest.Key("invented"))
	c.offer(invented, invented.Enrol(v.Grant(ledgertest.Key("device"), ledger.Read)))
	c.offer(invented, invented.Revoke(stolen.Public()))
	c.Adopt(c.There, c.Owner, c.Owner.Enrol(v.Grant(c.Lane.Key, ledger.Full)))
	c.Adopt(c.There, c.Owner, c.Owner.Enrol(v.Grant(stolen, ledger.Full)))
	c.Adopt(c.There, c.Owner, c.Owner.Revoke(stolen.Public()))
	c.succeed()
	s := c.Away.Stores().Member
	if _, enrolled := s.Grant(v.ID(), stolen.Public()); enrolled || !s.Revoked(v.ID(), stolen.Public()) {
		t.Error("the stolen device has its rights back")
	}
	if _, enrolled := s.Grant(v.ID(), ledgertest.Key("device").Public()); !enrolled {
		t.Error("an honest device has lost its grant")
	}
}

// A false entry names the body of a true one, and arrives first.
func TestFalsePastTakesNoBodyAlong(t *testing.T) {
	t.Parallel()
	c := newCouple(t)
	v, step := c.Away.Vault, c.Lane.Snapshot("true", 1)
	c.Adopt(c.There, c.Lane, step)
	invented := v.Lane(ledgertest.Key("invented"))
	for range 2 {
		c.offer(invented, invented.Sign(invented.Draft(ledger.KindSnapshot, step.Body), step.Body))
	}
	c.offer(v.Lane(c.Lane.Key), step)
	c.succeed()
	if _, err := c.Away.Stores().Member.Body(v.ID(), step.Entry.Body); err != nil {
		t.Error(err)
	}
}

// False entries name nodes that an operator has never certified, and give its true node another zone.
func TestFalsePastUsesUpNoHolders(t *testing.T) {
	t.Parallel()
	c := newCouple(t)
	must(t, c.puller.runOnce(t.Context()))
	v := c.Away.Vault
	forged := func(of ledgertest.Member, edit func(*ledger.NodeCertificate)) ledgertest.Member {
		cert, err := ledger.VerifyNodeCertificate(of.Certificate)
		must(t, err)
		edit(&cert)
		of.Certificate.Object, err = wire.Encode(cert)
		must(t, err)
		return of
	}
	invented := v.Lane(ledgertest.Key("invented"))
	for n := 0; n < member.MaxNodes; {
		commit := invented.Commit(fmt.Sprint(n), 1)
		commit.Holders = []ledgertest.Member{forged(v.Members[1], func(c *ledger.NodeCertificate) { c.Zone, c.Serial = "false", 1<<40 })}
		for ; len(commit.Holders) < ledger.MaxHolders; n++ {
			node := ledgertest.Key(fmt.Sprint("node ", n)).Public()
			commit.Holders = append(commit.Holders, forged(v.Members[0], func(c *ledger.NodeCertificate) { c.Node = node }))
		}
		for len(commit.Receipts) < len(commit.Holders) {
			commit.Receipts = append(commit.Receipts, commit.Receipts[0])
		}
		c.offer(invented, invented.Finish(commit))
	}
	step := c.Lane.Snapshot("true", 1)
	c.Adopt(c.There, c.Lane, step)
	c.succeed(c.Away)
	holders := func(b *nodetest.Bench, segment ident.CID) (all []custody.Holder) {
		m, err := b.Stores().Member.Custody(v.ID())
		must(t, err)
		s, _ := m.Find(segment)
		for _, h := range s.Held {
			if h != custody.Nowhere {
				all = append(all, m.Holders()[h])
			}
		}
		return all
	}
	if got, want := holders(c.Away, step.Segments()[0]), holders(c.There, step.Segments()[0]); fmt.Sprint(got) != fmt.Sprint(want) {
		t.Errorf("holders %v; want %v", got, want)
	}
}

// A former quorum certifies an entry that the owner has abandoned, for a member that knows no successor.
func TestAbandonedEntryHidesNoCharter(t *testing.T) {
	t.Parallel()
	c := newCouple(t)
	must(t, c.puller.runOnce(t.Context()))
	c.peer = c.There.Ledgers
	v, former := c.Away.Vault, *c.Owner
	c.offer(&former, former.Enrol(v.Grant(ledgertest.Key("abandoned"), ledger.Read)))
	c.Adopt(c.There, c.Owner, c.Owner.Revoke(ledgertest.Key("stolen").Public()))
	c.succeed()
	if _, err := c.Away.Ledgers.Heads(t.Context(), v.ID(), [16]byte{}); err != nil {
		t.Error(err)
	}
}

// False entries that a successor makes void give their space back.
func TestFalsePastLeavesNoFiles(t *testing.T) {
	t.Parallel()
	c := newCouple(t)
	invented := c.Away.Vault.Lane(ledgertest.Key("invented"))
	step := invented.Snapshot("false", 1)
	files := func() []string {
		names, err := filepath.Glob(filepath.Join(c.Away.Dir(), "*", "*", "entry", step.Entry.CID().Hex()+"*"))
		must(t, err)
		return names
	}
	if c.Adopt(c.Away, invented, step); len(files()) == 0 {
		t.Fatal("the entry has no file")
	}
	if c.succeed(); len(files()) > 0 {
		t.Errorf("%v are left", files())
	}
}
