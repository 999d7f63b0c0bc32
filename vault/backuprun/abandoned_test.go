//go:build slow

package backuprun

import (
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/vault"
	"holdfast/vault/charters"
	"holdfast/vault/local"
)

// The first members have kept their keys. They certify an entry that the owner has abandoned, and plant it
// at a node that is to become a member.
func TestAbandonedEntryKeepsNoNewMemberOut(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	ctx := t.Context()
	m := newMachineWith(t, 5, func(local.Kit) error { return nil })
	all := m.begin(t).Replica.Charter().Members
	newcomer := all[4]
	var kit local.Kit
	o := vault.CreateOptions{Name: "shop", Bootstrap: m.net.Bootstrap(), Rights: ledger.Full, Device: "x", Options: m.opts}
	o.KeepKit = func(k local.Kit) error { kit = k; return nil }
	for _, member := range all[:4] {
		o.Operators = append(o.Operators, member.Operator)
	}
	m.home = local.Home{Dir: t.TempDir(), Cache: t.TempDir()}
	_, _, err := vault.Create(ctx, m.home, o)
	must(t, err)

	s := m.begin(t)
	first := s.Replica.Charter()
	_, err = s.Replica.Member(newcomer).Key(ctx, s.Replica.Vault(), [16]byte{1})
	must(t, err)
	_, err = s.Replica.Member(newcomer).Accept(ctx, s.Replica.Profile.Charter)
	must(t, err)
	must(t, s.Replica.Driver().CatchUp(ctx, newcomer, first.Owner, 0))
	head, _ := s.Replica.History.Head(first.Owner)
	owner := ledgertest.Lane{Vault: &ledgertest.Vault{Signed: s.Replica.Profile.Charter, Charter: first}, Key: kit.Entropy.OwnerKey(), Height: head.Entry.Height, Head: head.CID}
	abandoned := owner.Revoke(ledgertest.Key("device").Public())
	var votes []ident.Signed
	for _, x := range first.Members[:3] {
		vote, err := ledger.SignVote(m.voteKey(t, x), ledger.Vote{Place: abandoned.Propose().Place, Entry: abandoned.Entry.CID(), Operator: x.Operator, Clock: head.Entry.Clock})
		must(t, err)
		votes = append(votes, vote)
	}
	cert, err := ledger.NewCertificate(votes, first)
	must(t, err)
	must(t, s.Replica.Driver().Adopt(ctx, newcomer, ledger.Link{Entry: abandoned.Signed, Cert: cert, Body: abandoned.Body}))
	s.Close()

	m.joinAs(t, kit.Entropy, "second", ledger.Append)
	s = m.begin(t)
	_, err = s.Charters.Change(ctx, kit.Entropy, charters.Change{Renew: true})
	must(t, err)
	_, err = s.Registry.RevokeDevice(ctx, kit.Entropy, "second")
	must(t, err)
	_, err = s.Charters.Change(ctx, kit.Entropy, charters.Change{Replace: map[ident.PublicKey]ident.PublicKey{all[0].Operator: newcomer.Operator}})
	must(t, err)
	for limit := time.Now().Add(time.Minute); time.Now().Before(limit); time.Sleep(100 * time.Millisecond) {
		if _, err = s.Replica.Member(newcomer).Heads(ctx, s.Replica.Vault(), [16]byte{}); err == nil { // it has mended its lane
			break
		}
	}
	must(t, err)
}
