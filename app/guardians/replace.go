package guardians

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"holdfast/app/invite"
	"holdfast/internal/ident"
	"holdfast/internal/typed"
	"holdfast/ledger"
	"holdfast/vault"
	"holdfast/vault/guardian"
)

// ErrNoGuardian says that a name is not that of a guardian.
var ErrNoGuardian = errors.New("this vault has no guardian of that name")

// TooFewError says that a replacement cannot pass without the keys that it replaces. Only a new vault helps then.
type TooFewError struct {
	Lost, Left []string
	Needed     int
}

func (e *TooFewError) Error() string {
	left := "none is left"
	if len(e.Left) > 0 {
		left = "that leaves only " + strings.Join(e.Left, ", ")
	}
	return fmt.Sprintf("%s cannot be replaced: %d guardians must approve it, and %s", strings.Join(e.Lost, " and "), e.Needed, left)
}

// CanReplace says whether the other guardians can approve the replacement of some, and whether this machine can make
// their new shares. The error is ErrNoGuardian, a *TooFewError or invite.ErrUnnoted.
func CanReplace(m invite.Machine, ch ledger.Charter, old ...string) error {
	_, err := staying(m, ch, old)
	return err
}

// staying returns a charter's guardians as this machine has noted them, with the zero value in place of the old ones.
func staying(m invite.Machine, ch ledger.Charter, old []string) ([]guardian.Public, error) {
	replaced := make([]bool, len(ch.Guardians))
	for _, name := range old {
		i := position(ch, name)
		if i < 0 {
			return nil, fmt.Errorf("%w: %s", ErrNoGuardian, name)
		}
		if replaced[i] {
			return nil, fmt.Errorf("%w: %s", guardian.ErrTwice, name)
		}
		replaced[i] = true
	}
	people, few := make([]guardian.Public, len(ch.Guardians)), &TooFewError{Needed: int(ch.Threshold)}
	var unnoted error
	for i, g := range ch.Guardians {
		if replaced[i] {
			few.Lost = append(few.Lost, g.Name)
			continue
		}
		p, err := m.Public(g.Name, g.Key)
		people[i], few.Left, unnoted = p, append(few.Left, g.Name), errors.Join(unnoted, err)
	}
	if len(few.Left) < few.Needed {
		return nil, few
	}
	return people, unnoted
}

// position finds a guardian by the exact name, or else as invitations do, whatever its case. It is -1 for none.
func position(ch ledger.Charter, name string) int {
	if i := slices.IndexFunc(ch.Guardians, func(g ledger.Guardian) bool { return g.Name == name }); i >= 0 {
		return i
	}
	return slices.IndexFunc(ch.Guardians, func(g ledger.Guardian) bool { return typed.Place(g.Name) == typed.Place(name) })
}

// Named reports whether a charter has a guardian of some name.
func Named(ch ledger.Charter, name string) bool { return position(ch, name) >= 0 }

// HasReplaced reports whether a key serves, and came in by a change that took out a guardian of some name.
func HasReplaced(s *vault.Session, key ident.PublicKey, old string) bool {
	var after ledger.Charter
	for _, c := range slices.Backward(s.Replica.Chain().Since(s.Replica.Vault())) {
		if _, serves := c.Guardian(key); serves {
			after = c
		} else if at := position(c, old); at >= 0 && len(after.Guardians) > 0 {
			_, stays := after.Guardian(c.Guardians[at].Key)
			return !stays
		} else {
			break
		}
	}
	return false
}

// InviteSuccessor returns the invitation of the person who is to take a guardian's place, and makes it unless it is
// under way. A present guardian is invited anew until she has answered with a key that the vault has never had.
func InviteSuccessor(ctx context.Context, m invite.Machine, s *vault.Session, name string) (invite.Invitation, error) {
	at := position(s.Replica.Charter(), name)
	if at >= 0 {
		name = s.Replica.Charter().Guardians[at].Name
	}
	p, unverified := m.Guardian(name)
	lost := unverified == nil && at >= 0 && slices.ContainsFunc(s.Replica.Chain().Since(s.Replica.Vault()), func(c ledger.Charter) bool {
		_, served := c.Guardian(p.Key)
		return served
	})
	if unverified == nil && !lost {
		return invite.Invitation{Progress: invite.Progress{State: invite.Verified}, Name: p.Name, Key: p.Key}, nil
	}
	return m.Invite(ctx, invite.Terms{Name: name, Vault: s.Replica.Name(), Again: lost})
}
