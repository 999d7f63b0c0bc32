package invite

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"holdfast/internal/fan"
	"holdfast/internal/ident"
	"holdfast/internal/typed"
	"holdfast/ledger"
	"holdfast/seal"
	"holdfast/vault/guardian"
	"holdfast/vault/local"
	"holdfast/vault/replica/lookup"
)

const (
	noticeLife  = 360 * day
	noticeAddrs = 8
)

// known is a guardian's public part, kept by her key. A charter lacks the recipient, which every new split needs.
type known struct {
	V         int64           `cbor:"v"`
	Name      string          `cbor:"name"`
	Key       ident.PublicKey `cbor:"key"`
	Recipient string          `cbor:"recipient"`
}

func knownShelf(m Machine) shelf[known] { return shelf[known]{m.folder(), ".known"} }

// notice tells a guardian of a vault. It is noted before it is posted.
type notice struct {
	Statement statement `cbor:"statement"`
	Posted    bool      `cbor:"posted"`
}

// Public returns what this machine has noted of a key, under a name. The error is ErrUnnoted if it has nothing.
func (m Machine) Public(name string, key ident.PublicKey) (guardian.Public, error) {
	k, ok, err := knownShelf(m).get(key.String())
	if err != nil {
		return guardian.Public{}, err
	}
	if !ok {
		return guardian.Public{}, fmt.Errorf("%w: %s", ErrUnnoted, name)
	}
	recipient, err := seal.ParseRecipient(k.Recipient)
	return guardian.Public{Name: name, Key: key, Recipient: recipient}, err
}

// Guardian returns the guardian that was invited under a name and verified. It asks no node.
func (m Machine) Guardian(name string) (guardian.Public, error) {
	s, err := m.invited(name)
	if err != nil {
		return guardian.Public{}, err
	}
	if s.Key.IsZero() {
		return guardian.Public{}, fmt.Errorf("%w: %s", ErrUnverified, s.Name)
	}
	return m.Public(s.Name, s.Key)
}

// Appointed is called when a vault has these guardians, or is asked to have them. It notes their public
// parts, where it is given them, and announces the vault to those who were invited. It returns the names of the
// others, who must be told by hand.
func (m Machine) Appointed(ctx context.Context, p local.Profile, people []guardian.Public) (others []string, failed error) {
	all, failed := sentShelf(m).all()
	errs := fan.Map(people, 8, func(g guardian.Public) error {
		if !g.Recipient.IsZero() {
			if err := knownShelf(m).put(g.Key.String(), known{version, g.Name, g.Key, g.Recipient.String()}); err != nil {
				return err
			}
		}
		at := slices.IndexFunc(all, func(s sent) bool { return s.Key == g.Key })
		if at < 0 {
			return ErrNotInvited
		}
		return m.announce(ctx, all[at], p)
	})
	for i, err := range errs {
		if err != nil {
			others = append(others, people[i].Name)
		}
		if !errors.Is(err, ErrNotInvited) {
			failed = errors.Join(failed, err)
		}
	}
	return others, failed
}

// createdWith returns those of some profiles whose first charter names a guardian.
func (m Machine) createdWith(names []string, key ident.PublicKey) (all []local.Profile) {
	for _, name := range names {
		p, _ := m.Home.Load(name) // a damaged profile has no charter
		first, _ := p.FirstCharter()
		if slices.ContainsFunc(first.Guardians, func(g ledger.Guardian) bool { return g.Key == key }) {
			all = append(all, p)
		}
	}
	return all
}

// announce notes some vaults for a guardian, and posts every notice that is not posted yet.
func (m Machine) announce(ctx context.Context, s sent, vaults ...local.Profile) error {
	s.Notices = slices.Clone(s.Notices)
	for _, p := range vaults {
		if !slices.ContainsFunc(s.Notices, func(n notice) bool { return n.Statement.Vault == p.Vault }) {
			s.Notices = append(s.Notices, notice{Statement: statement{Says: saysVault, Name: p.Name, Vault: p.Vault, Bootstrap: forLetter(p.Bootstrap)}})
		}
	}
	for i, n := range s.Notices {
		if n.Posted {
			continue
		}
		if err := sentShelf(m).put(typed.Place(s.Name), s); err != nil {
			return err
		}
		if err := m.say(ctx, s.Offer, n.Statement, noticeLife); err != nil {
			return fmt.Errorf("announce vault %s to %s: %w", n.Statement.Name, s.Name, err)
		}
		s.Notices[i].Posted = true
		if err := sentShelf(m).put(typed.Place(s.Name), s); err != nil {
			return err
		}
	}
	return nil
}

// forLetter returns the first addresses that are of use to another machine, few enough for a letter.
func forLetter(addrs []string) []string {
	addrs = lookup.ForOtherMachines(addrs, addrs)
	return slices.Clone(addrs[:min(len(addrs), noticeAddrs)])
}
