package mailer

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/member"
	"holdfast/p2p/mailrpc"
)

// Limits on subscriptions. Those that exist are never displaced once their address is confirmed.
const (
	mostInAll     = 2048
	mostOfSubnet  = 128
	mostOfAddress = 32

	// endedLife is how long a subscription outlives its guardian's or this node's place in the charter.
	endedLife = 90 * day
)

// account is what a member knows of one guardian's key.
type account struct {
	Guardian  string `json:"guardian"`
	Address   []byte `json:"address"`
	Confirmed []byte `json:"confirmed,omitempty"`

	Changed time.Time                   `json:"changed"`            // when the address came
	CodeFor string                      `json:"code_for,omitempty"` // the address to which a code went for her
	Vaults  map[ident.CID]*subscription `json:"vaults"`

	address   mailrpc.Address // her newest
	confirmed mailrpc.Address // where notices go; an earlier one until the newest is confirmed
}

// subscription is a guardian's wish to hear of one vault.
type subscription struct {
	Name   string           `json:"name"`
	Subnet string           `json:"subnet"`          // from which it came
	Told   map[string]stage `json:"told,omitempty"`  // by request
	Last   time.Time        `json:"last,omitzero"`   // of the last letter
	Paid   bool             `json:"paid,omitempty"`  // the next letter has been counted against the rates
	Ended  time.Time        `json:"ended,omitzero"`  // when she was told that no more mail comes
	Alone  bool             `json:"alone,omitempty"` // she was told that no other member would write to her
	Margin toldMargin       `json:"margin,omitzero"`
	retry

	Evictions toldEvictions `json:"evictions,omitempty"`
}

// writes reports whether a request would reach her.
func (a *account) writes(vault ident.CID) bool {
	return a != nil && a.confirmed.To != "" && a.Vaults[vault] != nil && a.Vaults[vault].Failures == 0
}

// charter returns the charter in force; the zero value if this node is no member of the vault.
func (m *Mailer) charter(s *member.Store, vault ident.CID) (ledger.Charter, error) {
	ch, err := s.Charter(vault)
	if _, seated := ch.MemberByNode(m.Node); errors.Is(err, member.ErrUnknownVault) || err == nil && !seated {
		return ledger.Charter{}, nil
	}
	return ch, err
}

func (m *Mailer) charterOf(ctx context.Context, vault ident.CID) (ch ledger.Charter, err error) {
	err = m.Ledgers(ctx, func(s *member.Store) (err error) {
		ch, err = m.charter(s, vault)
		return err
	})
	if err != nil {
		return ch, fmt.Errorf("%w: %w", mailrpc.ErrStorage, err)
	}
	return ch, nil
}

// Told implements mailrpc.Backend.
func (m *Mailer) Told(ctx context.Context, vault ident.CID) (told []ident.PublicKey, err error) {
	ch, err := m.charterOf(ctx, vault)
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, g := range ch.Guardians {
		if m.accounts[g.Key].writes(vault) {
			told = append(told, g.Key)
		}
	}
	return told, err
}

// Call implements mailrpc.Backend. A former guardian can still remove her address.
func (m *Mailer) Call(ctx context.Context, c mailrpc.Call, address mailrpc.Address) (mailrpc.Reply, error) {
	ch, err := m.charterOf(ctx, c.Vault)
	if _, guards := ch.Guardian(c.By); err == nil && !guards && address.To != "" {
		err = mailrpc.ErrStranger
	}
	if err != nil {
		return mailrpc.Reply{}, err
	}
	subnet := m.Source(c.Peer)
	m.mu.Lock()
	defer m.mu.Unlock()
	reply, err := m.answer(c, address, subnet)
	if unsaved := m.save(); unsaved != nil && m.unsaved[c.By] {
		return mailrpc.Reply{}, fmt.Errorf("%w: %w", mailrpc.ErrStorage, unsaved)
	}
	return reply, err
}

func (m *Mailer) answer(c mailrpc.Call, address mailrpc.Address, subnet string) (r mailrpc.Reply, err error) {
	a := m.accounts[c.By]
	if a == nil {
		a = &account{Vaults: map[ident.CID]*subscription{}}
	}
	if address.Newer(a.address) {
		a.replace(address, m.Now())
		m.unsaved[c.By] = true
	} else if a.address.Newer(address) {
		r.Newer = a.address.Bytes()
	}
	if a.address.To == "" {
		r.State = mailrpc.StateNone
		return r, nil
	}
	if err := m.subscribe(a, c, subnet); err != nil {
		return r, err
	}
	r.State, r.Accepted = m.confirm(a, c, subnet)
	if r.Writes = a.writes(c.Vault); r.State == mailrpc.StateOn && !r.Writes {
		r.State = mailrpc.StateFailing
	}
	return r, nil
}

// replace takes a newer record. Another language needs no new code, and a mistyped address does not end the mail.
func (a *account) replace(address mailrpc.Address, now time.Time) {
	a.address, a.Changed = address, now
	switch {
	case address.To == "":
		a.confirmed, a.CodeFor = mailrpc.Address{}, ""
		for _, s := range a.Vaults {
			s.Told = nil
		}
	case strings.EqualFold(address.To, a.confirmed.To):
		a.confirmed = address
	}
}

// subscribe notes that she guards a vault. Only her own call does: an owner can name any key as a guardian.
func (m *Mailer) subscribe(a *account, c mailrpc.Call, subnet string) error {
	s := a.Vaults[c.Vault]
	if s == nil {
		if !m.makeRoom(a, subnet) {
			return mailrpc.ErrFull
		}
		s = &subscription{Subnet: subnet}
		a.Vaults[c.Vault], m.accounts[c.By], m.unsaved[c.By] = s, a, true
	}
	if c.Name != "" && c.Name != s.Name {
		s.Name, m.unsaved[c.By] = c.Name, true
	}
	return nil
}

// makeRoom reports whether an account may have another subscription. At a limit it drops the oldest
// unconfirmed account that counts towards it.
func (m *Mailer) makeRoom(own *account, subnet string) bool {
	if m.confirmedFor(own.address.To) >= mostOfAddress || len(own.Vaults) >= mostOfAddress {
		return false
	}
	return m.roomAmong(own, mostOfSubnet, func(s *subscription) bool { return s.Subnet == subnet }) &&
		m.roomAmong(own, mostInAll, func(*subscription) bool { return true })
}

// confirmedFor counts the subscriptions whose notices go to an address.
func (m *Mailer) confirmedFor(to string) (n int) {
	for _, a := range m.accounts {
		if strings.EqualFold(a.confirmed.To, to) {
			n += len(a.Vaults)
		}
	}
	return n
}

func (m *Mailer) roomAmong(own *account, most int, counts func(*subscription) bool) bool {
	var oldest *account
	for _, a := range m.accounts {
		for _, s := range a.Vaults {
			if !counts(s) {
				continue
			}
			if most--; a != own && a.confirmed.To == "" && (oldest == nil || a.Changed.Before(oldest.Changed)) {
				oldest = a
			}
		}
	}
	if most <= 0 && oldest != nil {
		m.drop(oldest)
	}
	return most > 0 || oldest != nil
}

func (m *Mailer) drop(a *account) {
	delete(m.accounts, a.address.By)
	m.unsaved[a.address.By] = true
}

// tidy forgets what has run out. The caller holds m.mu.
func (m *Mailer) tidy(now time.Time) {
	for _, a := range m.accounts {
		for vault, s := range a.Vaults {
			if !s.Ended.IsZero() && now.Sub(s.Ended) > endedLife {
				delete(a.Vaults, vault)
				m.unsaved[a.address.By] = true
			}
		}
		if len(a.Vaults) == 0 || a.confirmed.To == "" && now.Sub(a.Changed) > endedLife {
			m.drop(a)
		}
	}
	for to, c := range m.shared.Codes {
		if !c.valid(now) {
			delete(m.shared.Codes, to)
			m.changedShared()
		}
	}
	m.shared.Budget.tidy(now)
}
