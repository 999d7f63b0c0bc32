package invite

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"holdfast/internal/fan"
	"holdfast/internal/ident"
	"holdfast/internal/typed"
	"holdfast/p2p/network/invitation"
	"holdfast/p2p/network/pass"
	"holdfast/vault/guardian"
	"holdfast/vault/local"
)

// InvitationLife is how long a guardian has to accept.
const InvitationLife = 14 * day

// sent is the owner's record of an invitation, kept by the guardian's name.
type sent struct {
	V       int64           `cbor:"v"`
	Name    string          `cbor:"name"`
	Offer   offer           `cbor:"offer"`
	Key     ident.PublicKey `cbor:"key,omitzero"` // hers, once the words are compared
	Notices []notice        `cbor:"notices,omitempty"`
}

func sentShelf(m Machine) shelf[sent] { return shelf[sent]{m.folder(), ".sent"} }

// Terms say whom an owner invites.
type Terms struct {
	Name      string
	Vault     string   // its name, which she is shown; optional, and the vault need not exist
	Bootstrap []string // if empty, the addresses of that vault, or of this machine's closed network or only vault
	Again     bool     // replace an earlier invitation of that name
}

// Invitation is an invitation as the owner sees it.
type Invitation struct {
	Progress
	Name string
	Key  ident.PublicKey // the guardian's, if the state is Verified
	Err  error           // in a list: why the nodes could not be asked, or a vault not be announced
}

// Invite makes an invitation. Unless that has expired unanswered, it returns the earlier one of the same name.
func (m Machine) Invite(ctx context.Context, t Terms) (Invitation, error) {
	t.Name = typed.Name(t.Name)
	if err := guardian.CheckName(t.Name); err != nil {
		return Invitation{}, err
	}
	earlier, ok, err := sentShelf(m).get(typed.Place(t.Name))
	if !t.Again && (ok || err != nil) {
		if i, err := m.Invitation(ctx, t.Name); err != nil || i.State != Expired {
			return i, err
		}
	}
	if err := m.complete(&t); err != nil {
		return Invitation{}, err
	}
	o, old, err := m.begin(ctx, invitation.Guardian, InvitationLife, t.Bootstrap, statement{Guardian: t.Name, Name: t.Vault})
	if err == nil {
		err = sentShelf(m).put(typed.Place(t.Name), sent{V: version, Name: t.Name, Offer: o})
	}
	if err != nil {
		return Invitation{}, err
	}
	m.withdraw(ctx, earlier.Offer)
	i := Invitation{Progress: m.progress(o), Name: t.Name}
	i.Old = old
	return i, nil
}

// complete adds the addresses and the vault's name that this machine knows.
func (m Machine) complete(t *Terms) error {
	var p local.Profile
	name, noVault := m.Home.Find(t.Vault)
	if noVault == nil {
		p, noVault = m.Home.Load(name)
		t.Vault = name
	}
	if len(t.Bootstrap) > 0 {
		return nil
	}
	t.Bootstrap = p.Bootstrap
	first, _ := p.FirstCharter() // without a vault there is none
	if n, err := pass.Open(m.Home.Dir); err == nil && (noVault != nil || n.Name == first.Network) {
		t.Bootstrap = slices.Concat(n.Bootstrap(), p.Bootstrap)
	}
	if len(t.Bootstrap) > 0 {
		return nil
	}
	if noVault == nil || errors.Is(noVault, local.ErrNoVault) {
		return ErrNoNetwork
	}
	return noVault
}

func (m Machine) invited(name string) (sent, error) {
	s, ok, err := sentShelf(m).get(typed.Place(name))
	if err == nil && !ok {
		err = fmt.Errorf("%w: %s", ErrNotInvited, name)
	}
	return s, err
}

// Invitation asks the nodes what has become of an invitation.
func (m Machine) Invitation(ctx context.Context, name string) (Invitation, error) {
	s, err := m.invited(name)
	if err != nil {
		return Invitation{}, err
	}
	p, err := m.look(ctx, s.Offer)
	return Invitation{Progress: p, Name: s.Name, Key: s.Key}, err
}

// Invitations asks about all of them, and returns them by name. It also announces the vaults whose
// announcement failed or was cut off. The error is about records that cannot be read.
func (m Machine) Invitations(ctx context.Context) ([]Invitation, error) {
	all, damaged := sentShelf(m).all()
	slices.SortFunc(all, func(a, b sent) int { return cmp.Compare(a.Name, b.Name) })
	names, _ := m.Home.Names() // without them, only what is noted is announced
	return fan.Map(all, 8, func(s sent) Invitation {
		p, err := m.look(ctx, s.Offer)
		if err == nil {
			err = m.announce(ctx, s, m.createdWith(names, s.Key)...)
		}
		return Invitation{p, s.Name, s.Key, err}
	}), damaged
}

// Invited returns the names of the invited, and asks no node.
func (m Machine) Invited() (names []string) {
	all, _ := sentShelf(m).all() // Invitations reports damage
	for _, s := range all {
		names = append(names, s.Name)
	}
	return slices.Sorted(slices.Values(names))
}

// Verify takes the key whose words the guardian has read out. From then on Guardian finds her by name.
func (m Machine) Verify(ctx context.Context, name string, words Words) (Invitation, error) {
	s, err := m.invited(name)
	if err != nil {
		return Invitation{}, err
	}
	if s.Offer.Verified == "" {
		a, err := m.compared(ctx, s.Offer, words)
		if err != nil {
			return Invitation{}, err
		}
		s.Offer.Verified, s.Key = words.plain(), a.Key
		if err := knownShelf(m).put(a.Key.String(), known{version, s.Name, a.Key, a.Recipient}); err != nil {
			return Invitation{}, err
		}
		if err := sentShelf(m).put(typed.Place(name), s); err != nil {
			return Invitation{}, err
		}
	}
	if s.Offer.Verified != words.plain() {
		return Invitation{}, fmt.Errorf("%w: other words were verified for %s", invitation.ErrUsed, s.Name)
	}
	return Invitation{Progress: m.progress(s.Offer, s.Offer.Verified), Name: s.Name, Key: s.Key}, nil
}

// Withdraw drops an invitation. A guardian whom a vault names stays one.
func (m Machine) Withdraw(ctx context.Context, name string) error {
	s, err := m.invited(name)
	if err != nil && !errors.Is(err, ErrDamaged) {
		return err
	}
	m.withdraw(ctx, s.Offer)
	return sentShelf(m).destroy(typed.Place(name))
}
