package visit

import (
	"context"
	"fmt"
	"slices"

	"holdfast/ledger"
	"holdfast/p2p/mailrpc"
	"holdfast/p2p/poll"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/guardian"
)

// MailOrder is what a guardian adds to her address.
type MailOrder struct {
	Codes []mailrpc.Code // in any order; each member finds its own
	Again bool           // members that wait for their code send it once more
}

// MailState says how far the members are with a guardian's address.
type MailState struct {
	Address  mailrpc.Address // her newest; To is empty if she has none
	Members  []MemberMail    // in the charter's order; none if she has never given an address on this machine
	Accepted []mailrpc.Code
}

// MemberMail is one member's word.
type MemberMail struct {
	Name   string
	State  mailrpc.State
	Writes bool // it would tell her now: at her earlier address unless the state is StateOn
}

// Names returns the members in a state.
func (s MailState) Names(state mailrpc.State) (names []string) {
	for _, m := range s.Members {
		if m.State == state {
			names = append(names, m.Name)
		}
	}
	return names
}

// Writing counts the operators that would tell her.
func (s MailState) Writing() (n int) {
	for _, m := range s.Members {
		if m.Writes {
			n++
		}
	}
	return n
}

// Told asks the members which guardians they would write to.
func (v *Visit) Told(ctx context.Context) requests.Told {
	return requests.WhoIsTold(ctx, v.Charter(), mailrpc.Over(v.finder.Host))
}

// MailState returns what this visit has last heard of its guardian's mail.
func (v *Visit) MailState() MailState { return v.mail }

// SetMail is Store.SetMail, followed by Mail. It also replaces a record that another of her machines has dated later.
func (v *Visit) SetMail(ctx context.Context, store guardian.Store, key guardian.Key, to, language string) (s MailState, err error) {
	for range 2 {
		if _, err = store.SetMail(key, to, language, v.council.Now()); err != nil {
			return s, err
		}
		if s, err = v.Mail(ctx, store, key, MailOrder{}); err != nil || s.Address.To == to && s.Address.Language == language {
			break
		}
	}
	return s, err
}

// Mail hands the address in her store to the members that write to guardians. Each one that has not confirmed it
// mails a code. If a member has a newer record of hers, the store and the other members get that.
func (v *Visit) Mail(ctx context.Context, store guardian.Store, key guardian.Key, o MailOrder) (MailState, error) {
	own, err := store.Mail(key)
	if err != nil || own.Number == 0 {
		return MailState{}, err
	}
	if _, guards := v.Charter().Guardian(own.By); !guards && own.To != "" {
		return MailState{}, fmt.Errorf("give mail address: %w: the key is not that of a guardian of this vault", ledger.ErrForbidden)
	}
	g, _ := store.Find(v.chain.ID().String()) // without a name, members make one from the ID
	s, err := v.callMembers(ctx, key, g.Name, own, o)
	if err == nil && s.Address != own {
		if err = store.KeepMail(s.Address); err == nil {
			s, err = v.callMembers(ctx, key, g.Name, s.Address, o)
		}
	}
	v.mail = s
	return s, err
}

func (v *Visit) callMembers(ctx context.Context, key guardian.Key, name string, own mailrpc.Address, o MailOrder) (MailState, error) {
	ch, s := v.Charter(), MailState{Address: own}
	call := mailrpc.Call{Vault: ch.ID(), Peer: v.finder.Host.ID(), Name: name, Address: own.Bytes(), Again: o.Again}
	for _, code := range o.Codes[:min(len(o.Codes), mailrpc.MaxCodes)] {
		call.Proofs = append(call.Proofs, code.ProofBy(own.By))
	}
	signed, err := mailrpc.SignCall(key.Approval, call)
	if err != nil {
		return s, err
	}
	ask := func(ctx context.Context, m ledger.Member) (mailrpc.Reply, error) {
		return mailrpc.Over(v.finder.Host).Call(ctx, m.Node, signed)
	}
	for _, a := range poll.Gather(ctx, ch.Members, requests.MailWait(ch), ask) {
		if a.Err != nil {
			a.Value = mailrpc.Reply{State: mailrpc.StateSilent}
		}
		s.Members = append(s.Members, MemberMail{a.Member.Name, a.Value.State, a.Value.Writes})
		if i := slices.Index(call.Proofs, a.Value.Accepted); i >= 0 {
			s.Accepted = append(s.Accepted, o.Codes[i])
		}
		if newer, err := mailrpc.VerifyAddress(a.Value.Newer, own.By); err == nil && newer.Newer(s.Address) {
			s.Address = newer
		}
	}
	return s, nil
}

// LacksMailers reports whether the guardian has an address, and fewer than two members would write to it, in a vault
// whose members change by themselves.
func (v *Visit) LacksMailers() bool {
	s := v.MailState()
	return v.Charter().Follows() && s.Address.To != "" && s.Writing() < 2
}
