package participants

import (
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"time"

	"holdfast/internal/errkind"
	"holdfast/internal/ident"
	"holdfast/internal/typed"
	"holdfast/ledger"
	"holdfast/p2p"
	"holdfast/p2p/network"
	"holdfast/p2p/network/invitation"
)

// Limits of invitations.
const (
	DefaultLife = 7 * 24 * time.Hour
	MaxLife     = 366 * 24 * time.Hour
	maxIssued   = 256 // that have not expired
)

// ErrTerms says that an invitation cannot be made as it was asked for.
var ErrTerms = errkind.New(errkind.Invalid, "this invitation cannot be made")

// Terms say whom to invite.
type Terms struct {
	Name     string        `json:"name"`
	Merchant bool          `json:"merchant"`
	Quota    int64         `json:"quota"` // a merchant's bytes on each node; 0 for no limit
	Life     time.Duration `json:"life"`  // DefaultLife if 0
}

// issued is what the node keeps of an invitation. It does not hold the secret.
type issued struct {
	Hash     ident.CID       `cbor:"hash"`
	Name     string          `cbor:"name"`
	Merchant bool            `cbor:"merchant"`
	Quota    int64           `cbor:"quota"`
	Expires  int64           `cbor:"expires"`
	UsedBy   ident.PublicKey `cbor:"used_by,omitzero"`
	UsedFor  ident.PublicKey `cbor:"used_for,omitzero"` // an operator's node
}

func (t Terms) check() error {
	switch {
	case t.Life < 0 || t.Life > MaxLife:
		return fmt.Errorf("%w: it may last at most %d days", ErrTerms, MaxLife/(24*time.Hour))
	case t.Quota < 0 || t.Quota > 0 && !t.Merchant:
		return fmt.Errorf("%w: only a merchant has a quota, and it is not negative", ErrTerms)
	}
	return network.CheckName(t.Name)
}

// Invite makes an invitation that this node redeems once. It is on disk when Invite returns.
func (k *Keeper) Invite(t Terms) (invitation.Network, error) {
	return k.invite(t, k.host.OwnWays())
}

func (k *Keeper) invite(t Terms, addrs []string) (invitation.Network, error) {
	t.Name = typed.Name(t.Name)
	now, self := k.config.Now(), k.config.Speaker.Node.Public()
	n := invitation.Network{
		Kind: invitation.Operator, Name: t.Name, Inviter: self, Addrs: addrs,
		Expires: now.Add(cmp.Or(t.Life, DefaultLife) + time.Minute - 1).Truncate(time.Minute).UTC(),
	}
	if t.Merchant {
		n.Kind = invitation.Merchant
	}
	if len(n.Addrs) == 0 {
		return n, fmt.Errorf("%w: the node has no address at which others can reach it", ErrTerms)
	}
	rand.Read(n.Secret[:]) // never fails: crypto/rand ends the program instead
	err := k.commit(func(s state) (state, error) {
		if err := errors.Join(t.check(), s.list.CheckInviter(k.config.Speaker)); err != nil {
			return s, err
		}
		n.Network, n.Tag, s.invitations = s.list.Name(), invitation.TagOf(s.list.ID()), slices.Clone(s.invitations)
		if len(s.invitations) >= maxIssued { // not earlier, so that a clock that jumps ahead voids none
			s.invitations = slices.DeleteFunc(s.invitations, func(i issued) bool { return i.Expires <= ledger.Millis(now) })
		}
		if len(s.invitations) >= maxIssued {
			return s, fmt.Errorf("%w: the node has made %d that have not expired", ErrTerms, maxIssued)
		}
		s.invitations = append(s.invitations, issued{Hash: n.Secret.Hash(), Name: t.Name, Merchant: t.Merchant, Quota: t.Quota, Expires: ledger.Millis(n.Expires)})
		return s, nil
	})
	return n, err
}

// Redeem implements networkrpc.Backend.
func (k *Keeper) Redeem(secret invitation.Secret, request ident.Signed) (addrs []string, err error) {
	if err := k.commit(func(s state) (state, error) { return k.redeem(s, secret, request) }); err != nil {
		return nil, err
	}
	l := k.List()
	voting := slices.DeleteFunc(k.host.Known(), func(n p2p.Node) bool {
		p, ok := l.OfNode(n.Certificate.Node)
		return !ok || !p.Votes() || len(n.Via) > 0 // relays name those
	})
	taken := map[ident.PublicKey]int{}
	for _, w := range p2p.Ways(voting, nil) {
		if !w.Closed && taken[w.Node] < 2 && len(p2p.WithoutNames(k.host.Told([]string{w.Addr}))) > 0 {
			addrs = append(addrs, w.String())
			taken[w.Node]++
		}
	}
	return addrs, nil
}

// SPEC: An invitation admits one participant with one node. The same keys are answered again, also
// after it has expired.
func (k *Keeper) redeem(s state, secret invitation.Secret, request ident.Signed) (state, error) {
	hash, now := secret.Hash(), k.config.Now()
	at := slices.IndexFunc(s.invitations, func(i issued) bool { return i.Hash == hash })
	if at < 0 {
		return s, invitation.ErrUnknown
	}
	a, err := s.list.Applicant(request)
	if err != nil {
		return s, err
	}
	i := s.invitations[at]
	p, known := s.list.Participant(a.Key)
	used := !i.UsedBy.IsZero()
	switch {
	case used && (i.UsedBy != a.Key || i.UsedFor != a.Node):
		return s, invitation.ErrUsed
	case used && p.State == network.Removed:
		return s, fmt.Errorf("%q was %w; ask for a new invitation", p.Label, network.ErrRemoved)
	case used && s.list.Admits(a):
		return s, nil
	case i.Expires <= ledger.Millis(now):
		return s, invitation.ErrExpired
	case i.Merchant != a.Node.IsZero() || typed.Name(a.Name) != i.Name && !(known && p.Name == a.Name):
		return s, fmt.Errorf("%w: it invites %q", invitation.ErrOther, i.Name)
	case s.list.CheckCurrent(k.config.Speaker) != nil:
		return s, invitation.ErrInviter
	}
	s.invitations = slices.Clone(s.invitations)
	s.invitations[at].UsedBy, s.invitations[at].UsedFor = a.Key, a.Node
	s.list, err = s.list.Admit(k.config.Speaker, request, i.Quota, now)
	return s, err
}
