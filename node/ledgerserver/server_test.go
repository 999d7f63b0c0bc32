//go:build slow

package ledgerserver_test

import (
	"bytes"
	"context"
	"errors"
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/node/nodeconfig"
	"holdfast/node/nodetest"
	"holdfast/p2p/ledgerrpc"
)

// One row for each reason to answer somebody, or not.
func TestAdmission(t *testing.T) {
	t.Parallel()
	b := nodetest.NewBench(t, 4)
	admitted := ledgertest.NewMember("admitted")
	node := ledgertest.Key("node of an operator who is admitted").Public()
	b.Ledgers.Operator = func(_ context.Context, peer ident.PublicKey) ident.PublicKey {
		if peer == node {
			return b.Vault.Members[3].Operator.Public()
		}
		return admitted.Operator.Public()
	}
	if _, err := b.Ledgers.Accept(t.Context(), b.Vault.Signed); err != nil || b.Accepted != 1 {
		t.Fatal(err, b.Accepted)
	}
	device, stranger := ledgertest.Key("device"), ledgertest.Key("stranger").Public()
	id, grant := b.Vault.ID(), b.Vault.Grant(device, ledger.Append)
	expired := b.Grant(b.Vault.Owner, b.Vault.Signed, device.Public(), func(g *ledger.Grant) { g.Expires = ledger.Millis(b.Clock.Now()) })
	guarded := []ledgerrpc.Verb{ledgerrpc.Body, ledgerrpc.Propose, ledgerrpc.Adopt, ledgerrpc.Place, ledgerrpc.Placements,
		ledgerrpc.Free, ledgerrpc.Consent}
	for name, c := range map[string]struct {
		peer  ident.PublicKey
		vault ident.CID
		grant ident.Signed
		want  error
	}{
		"a device":                         {device.Public(), id, grant, nil},
		"a member's node":                  {b.Vault.Members[1].Node.Public(), id, ident.Signed{}, nil},
		"a node of an admitted operator":   {node, id, ident.Signed{}, nil},
		"a stranger":                       {stranger, id, ident.Signed{}, ledger.ErrForbidden},
		"another device's grant":           {stranger, id, grant, ledger.ErrForbidden},
		"an expired grant":                 {device.Public(), id, expired, ledger.ErrForbidden},
		"a grant by a stranger":            {device.Public(), id, b.Grant(ledgertest.Key("x"), b.Vault.Signed, device.Public(), nil), ledger.ErrForbidden},
		"a vault that is not known":        {device.Public(), ident.SumDagCBOR(nil), grant, ledgerrpc.ErrUnknownVault},
		"a member's node, worthless grant": {b.Vault.Members[1].Node.Public(), id, grant, ledger.ErrForbidden},
	} {
		for _, verb := range guarded {
			err := b.Ledgers.Admit(t.Context(), ledgerrpc.Request{Peer: c.peer, Verb: verb, Vault: c.vault, Grant: c.grant})
			if !errors.Is(err, c.want) {
				t.Errorf("%s, %s: %v; want %v", name, verb, err, c.want)
			}
		}
		want := c.want
		if c.grant.IsZero() { // also of members and holders
			want = ledger.ErrForbidden
		}
		if err := b.Ledgers.Admit(t.Context(), ledgerrpc.Request{Peer: c.peer, Verb: ledgerrpc.Freeze, Vault: c.vault, Grant: c.grant}); !errors.Is(err, want) {
			t.Errorf("%s, freeze: %v; want %v", name, err, want)
		}
		want = ledger.ErrForbidden
		if c.vault != id {
			want = ledgerrpc.ErrUnknownVault
		} else if c.peer == b.Vault.Members[1].Node.Public() {
			want = nil
		}
		for _, verb := range []ledgerrpc.Verb{ledgerrpc.Endorse, ledgerrpc.Mandate} {
			if err := b.Ledgers.Admit(t.Context(), ledgerrpc.Request{Peer: c.peer, Verb: verb, Vault: c.vault, Grant: c.grant}); !errors.Is(err, want) {
				t.Errorf("%s, %s: %v; want %v", name, verb, err, want)
			}
		}
		for _, verb := range []ledgerrpc.Verb{ledgerrpc.Charters, ledgerrpc.Vaults, ledgerrpc.Heads, ledgerrpc.Links, ledgerrpc.Accept, ledgerrpc.Certify, ledgerrpc.Segments,
			ledgerrpc.Ask, ledgerrpc.Opine, ledgerrpc.Cases, ledgerrpc.Release, ledgerrpc.Released, ledgerrpc.Undo, ledgerrpc.Undone, ledgerrpc.Standing} {
			if err := b.Ledgers.Admit(t.Context(), ledgerrpc.Request{Peer: c.peer, Verb: verb, Vault: c.vault}); err != nil {
				t.Errorf("%s, %s: %v", name, verb, err)
			}
		}
	}
}

// A certified entry makes the shards of its segments certified in the book, whether
// this member voted for it or was told later.
func TestCertifiedShardsAreMarked(t *testing.T) {
	t.Parallel()
	for _, later := range []bool{false, true} {
		b := nodetest.NewBench(t, 4)
		ctx, id := t.Context(), b.Vault.ID()
		if _, err := b.Ledgers.Accept(ctx, b.Vault.Signed); err != nil {
			t.Fatal(err)
		}
		device, cred := b.Device("device", ledger.Full)
		owner, lane := b.Vault.OwnerLane(), b.Vault.Lane(device)
		b.Certify(owner, owner.Enrol(cred.Grant))
		step := lane.Snapshot("one", 3)
		effect, err := ledger.ReadEffect(b.Vault.Charter, step.Entry, step.Body)
		must(t, err)
		p := b.Stores()
		for _, s := range effect.Segments {
			must(t, p.Book.Arrived(b.Key(s.CID), device.Public(), nodetest.Nonce, 1, nil))
		}
		other := b.Key(id)
		must(t, p.Book.Arrived(other, device.Public(), nodetest.Nonce, 1, nil))
		if later {
			link, err := b.Vault.Link(step).Encode()
			must(t, err)
			must(t, b.Ledgers.Adopt(ctx, id, link, step.Body))
		} else {
			b.Certify(lane, step)
		}
		for _, s := range effect.Segments {
			if r, _ := b.Record(b.Key(s.CID)); !r.Certified {
				t.Errorf("later %v: segment %v is provisional", later, s.CID)
			}
		}
		if r, _ := b.Record(other); r.Certified {
			t.Errorf("later %v: a segment that no entry names is certified", later)
		}
		if body, err := b.Ledgers.Body(ctx, id, step.Entry.Body); err != nil || !bytes.Equal(body, step.Body) {
			t.Errorf("body: %d bytes, %v", len(body), err)
		}
	}
}

// The refusals of a member's store reach the protocol under its own names.
func TestRefusalsOfTheLedger(t *testing.T) {
	t.Parallel()
	b := nodetest.NewBench(t, 4)
	ctx, id := t.Context(), b.Vault.ID()
	unknown := func(err error) {
		t.Helper()
		if !errors.Is(err, ledgerrpc.ErrUnknownVault) {
			t.Error(err)
		}
	}
	_, err := b.Ledgers.Charters(ctx, id)
	unknown(err)
	_, err = b.Ledgers.Heads(ctx, id, nodetest.Nonce)
	unknown(err)
	_, err = b.Ledgers.Segments(ctx, id, nodetest.Nonce, []ident.CID{id})
	unknown(err)
	if vaults, err := b.Ledgers.Vaults(ctx, b.Vault.Owner.Public().ID()); err != nil || len(vaults) != 0 {
		t.Error(vaults, err)
	}
	foreign := ledgertest.NewVault("foreign", 4)
	if _, err := b.Ledgers.Accept(ctx, foreign.Signed); !errors.Is(err, ledger.ErrNotMember) {
		t.Error("a vault of others is accepted:", err)
	}
	if b.Accepted != 0 {
		t.Error("a vault that was refused is announced")
	}
	_, err = b.Ledgers.Accept(ctx, b.Vault.Signed)
	must(t, err)
	if _, err := b.Ledgers.Body(ctx, id, id); !errors.Is(err, ledgerrpc.ErrNotFound) {
		t.Error(err)
	}
	owner := b.Vault.OwnerLane()
	first := owner.Enrol(b.Vault.Grant(ledgertest.Key("a"), ledger.Full))
	second := owner.Enrol(b.Vault.Grant(ledgertest.Key("b"), ledger.Full))
	b.Certify(owner, first)
	_, err = b.Ledgers.Propose(ctx, id, second.Proposal, second.Signed, second.Body)
	var head *ledgerrpc.HeadError
	if !errors.Is(err, ledger.ErrStale) && !errors.Is(err, ledger.ErrFork) || !errors.As(err, &head) || head.Height != 1 || head.Entry != first.Entry.CID() {
		t.Errorf("%v (%+v)", err, head)
	}
}

// Where only listed vaults are taken, a stranger gets no vote key; the next charter of a
// vault that is here always gets one.
func TestVoteKeysWhereVaultsAreListed(t *testing.T) {
	t.Parallel()
	b := nodetest.NewBench(t, 4)
	b.Ledgers.Policy = nodetest.Policy(t, nodeconfig.Config{}, b.Clock.Now)
	_, err := b.Ledgers.Accept(t.Context(), b.Vault.Signed)
	must(t, err)
	b.Ledgers.Policy = nodetest.Policy(t, nodeconfig.Config{Vaults: nodeconfig.VaultsListed}, b.Clock.Now)
	for what, vault := range map[string]ident.CID{"a new vault": {}, "an unknown vault": nodetest.VaultA} {
		if _, err := b.Ledgers.Key(t.Context(), vault, [16]byte{1}); !errors.Is(err, ledger.ErrForbidden) {
			t.Errorf("%s: %v", what, err)
		}
	}
	_, err = b.Ledgers.Key(t.Context(), b.Vault.ID(), ledger.KeyNonce(b.Vault.ID()))
	must(t, err)
}
