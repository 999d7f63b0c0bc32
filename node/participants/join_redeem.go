package participants

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"holdfast/internal/errkind"
	"holdfast/internal/ident"
	"holdfast/internal/pace"
	"holdfast/ledger"
	"holdfast/p2p"
	"holdfast/p2p/network"
	"holdfast/p2p/network/invitation"
	"holdfast/p2p/network/pass"
	"holdfast/p2p/networkrpc"
	"holdfast/p2p/rpc"
)

// Failures besides the inviter's refusals, which package invitation lists.
var (
	ErrOtherNetwork = errkind.New(errkind.Config, "this machine already belongs to another network")
	ErrUnreachable  = errkind.New(errkind.Network, "the inviter's node cannot be reached; try again when it runs")
	// ErrUnfinished says that the invitation may be used up by these keys. Only the same keys can finish the join.
	ErrUnfinished = errors.New("the join was interrupted; repeat the command")
)

// attempts is how often a redemption is sent whose answer does not arrive.
const attempts = 3

// Redeem joins the network of an invitation: as an operator with a node, and as a merchant with nil.
// Nothing is left behind unless it succeeds or the error wraps ErrUnfinished.
func Redeem(ctx context.Context, home string, inv invitation.Network, n *NewNode) (*pass.Network, error) {
	joined, err := redeem(ctx, home, inv, n)
	if err != nil {
		return nil, fmt.Errorf("join network %.64q: %w", inv.Network, err)
	}
	return joined, nil
}

func redeem(ctx context.Context, home string, inv invitation.Network, n *NewNode) (*pass.Network, error) {
	if err := check(home, inv, n); err != nil {
		return nil, err
	}
	bootstrap := inviterAddrs(inv)
	h, l, err := reach(ctx, inv, bootstrap)
	if err != nil {
		return nil, err
	}
	defer h.Close()
	p, err := pass.Begin(home, ticketFor(home, inv, l))
	if err != nil {
		return nil, err
	}
	request, applicant, err := apply(l, inv, p.Key(), n)
	if err == nil {
		err = approve(ctx, networkrpc.Over(h), inv.Inviter, l, n)
	}
	var others []string
	if err == nil {
		l, others, err = send(ctx, networkrpc.Over(h), inv, l.ID(), request)
	}
	if err != nil {
		if !errors.Is(err, ErrUnfinished) {
			p.Discard()
		}
		return nil, err
	}
	bootstrap = append(bootstrap, others...)
	if n != nil {
		own := "/p2p/" + p2p.PeerID(applicant.Node) // the inviter of a repeated join knows this node
		err = n.save(l, slices.DeleteFunc(slices.Clone(bootstrap), func(a string) bool { return strings.HasSuffix(a, own) }))
	}
	var joined *pass.Network
	if err == nil {
		joined, err = p.Finish(l, applicant.Key, bootstrap)
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrUnfinished, err)
	}
	return joined, nil
}

func approve(ctx context.Context, client networkrpc.Client, inviter ident.PublicKey, l *network.List, n *NewNode) error {
	if n == nil || n.Approve == nil {
		return nil
	}
	cert, err := ledger.VerifyNodeCertificate(n.Cert)
	if _, known := l.Participant(cert.Operator); err != nil || known {
		return err
	}
	limited, cancel := pace.Within(ctx, networkrpc.AskLimit)
	defer cancel()
	about, err := client.About(limited, inviter)
	if err != nil {
		return nil // the redemption shows whether the inviter is there
	}
	return n.Approve(about)
}

// check refuses what no answer of the inviter could mend.
func check(home string, inv invitation.Network, n *NewNode) error {
	wanted := func(id ident.CID) bool { return invitation.TagOf(id) == inv.Tag }
	if (n == nil) != (inv.Kind == invitation.Merchant) {
		return fmt.Errorf("%w: an operator joins with a node, and a merchant without one", invitation.ErrOther)
	}
	if n != nil {
		l, err := n.installed()
		if err != nil {
			return err
		}
		if l != nil && !wanted(l.ID()) {
			return alreadyIn(n.Dir, l.Name())
		}
	}
	return checkHome(home, wanted)
}

// ticketFor names the pass to join with. A merchant that is invited again keeps its pass, so that its
// vaults get the larger quota.
func ticketFor(home string, inv invitation.Network, l *network.List) ident.CID {
	if own, err := pass.Open(home); err == nil && inv.Kind == invitation.Merchant {
		if p, ok := l.Participant(own.Self); ok && !p.Operator && p.State != network.Removed {
			return own.Ticket()
		}
	}
	return inv.Secret.Hash()
}

func inviterAddrs(inv invitation.Network) (out []string) {
	for _, a := range inv.Addrs {
		if a = p2p.JoinAddr(a, inv.Inviter); p2p.CheckAddress(a) == nil {
			out = append(out, a)
		}
	}
	return out
}

// reach connects to the inviter, and returns its list if that is of the invitation's network.
func reach(ctx context.Context, inv invitation.Network, addrs []string) (*p2p.Host, *network.List, error) {
	h, err := pass.Dial(ctx, inv.Network, addrs)
	if err != nil {
		return nil, nil, unreached(ctx, inv, err)
	}
	limited, cancel := pace.Within(ctx, networkrpc.AskLimit)
	defer cancel()
	c, err := networkrpc.Over(h).Fetch(limited, inv.Inviter)
	var l *network.List
	if err == nil {
		l, err = c.List()
	}
	if err == nil && invitation.TagOf(l.ID()) != inv.Tag {
		err = p2p.ErrNetwork
	}
	if err != nil {
		return nil, nil, errors.Join(unreached(ctx, inv, err), h.Close())
	}
	return h, l, nil
}

// unreached names the cause. This machine's clock judges expiry only if the inviter cannot.
func unreached(ctx context.Context, inv invitation.Network, err error) error {
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case errors.Is(err, p2p.ErrNetwork), errors.Is(err, p2p.ErrNotFound), errors.Is(err, p2p.ErrConfig):
		return invitation.ErrUnknown
	case time.Now().After(inv.Expires):
		return invitation.ErrExpired
	case errors.Is(err, p2p.ErrRefused), errors.As(err, new(*rpc.Refusal)):
		return refusedError{err}
	}
	return fmt.Errorf("%w: %w", ErrUnreachable, err)
}

// refusedError counts as ErrUnreachable, since the invitation is not used up either.
type refusedError struct{ cause error }

func (e refusedError) Error() string {
	return "the inviter's node answers but refuses: " + e.cause.Error()
}
func (e refusedError) Unwrap() []error { return []error{ErrUnreachable, e.cause} }

// apply signs the request, and verifies it as the inviter will.
func apply(l *network.List, inv invitation.Network, key ident.PrivateKey, n *NewNode) (request ident.Signed, a network.Applicant, err error) {
	if n == nil {
		request, err = network.SignMerchantRequest(l.ID(), key, inv.Name)
	} else {
		request, err = network.SignOperatorRequest(l.ID(), n.Key, n.Cert, key.Public())
	}
	if err == nil {
		a, err = l.Applicant(request)
	}
	return request, a, err
}

// finalRefusals are answers that the inviter gives to no keys that it has admitted.
var finalRefusals = []error{invitation.ErrUsed, invitation.ErrExpired, invitation.ErrUnknown, invitation.ErrOther, invitation.ErrInviter}

func send(ctx context.Context, client networkrpc.Client, inv invitation.Network, id ident.CID, request ident.Signed) (l *network.List, addrs []string, err error) {
	for attempt := range attempts {
		limited, cancel := pace.Within(ctx, networkrpc.AskLimit)
		l, addrs, err = client.Redeem(limited, inv.Inviter, id, inv.Secret, request)
		cancel()
		if errors.Is(err, invitation.ErrUnknown) && time.Now().After(inv.Expires) {
			return nil, nil, invitation.ErrExpired // the inviter forgets expired invitations when it makes another
		}
		var refusal *rpc.Refusal
		if err == nil || attempt == 0 && errors.As(err, &refusal) {
			return l, addrs, err
		}
		if slices.ContainsFunc(finalRefusals, func(final error) bool { return errors.Is(err, final) }) {
			return nil, nil, err // so no earlier attempt has succeeded
		}
	}
	return nil, nil, fmt.Errorf("%w: %w", ErrUnfinished, err)
}
