package networkrpc

import (
	"context"
	"fmt"
	"slices"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/p2p"
	"holdfast/p2p/network"
	"holdfast/p2p/network/invitation"
	"holdfast/p2p/rpc"
)

// Client asks nodes. It keeps no stream open, and is safe for concurrent use. A node that is not
// of a closed network is p2p.ErrNotFound.
type Client struct{ Opener rpc.Opener }

// Over returns a client that asks through a host.
func Over(h *p2p.Host) Client { return Client{rpc.Over[p2p.Stream](h)} }

// ask returns the answer with its one part, if it has one.
func (c Client) ask(ctx context.Context, node ident.PublicKey, r request, parts ...[]byte) (a answer, part []byte, err error) {
	pool := rpc.PoolTo(c.Opener, node, Protocol, rpc.Limits{}, nil)
	defer pool.Close()
	r.Parts = rpc.Lengths(parts)
	err = pool.Do(ctx, func(call *rpc.Call) error {
		if err := call.Ask(refusals, r, &a, parts...); err != nil {
			return err
		}
		got, err := call.Parts(a.Parts, rpc.Bounds{Count: 1, Each: network.MaxList, Total: network.MaxList})
		if err != nil {
			return err
		}
		if len(got) == 1 {
			part = got[0]
		}
		call.Settle()
		return nil
	})
	return a, part, err
}

// Fetch returns a node's list, of whichever network, unverified.
func (c Client) Fetch(ctx context.Context, node ident.PublicKey) (network.Contents, error) {
	_, part, err := c.ask(ctx, node, request{Verb: verbList})
	if err != nil {
		return network.Contents{}, err
	}
	return network.Decode(part)
}

// Exchange hands a node the records of l that it lacks, and returns the node's own, unverified;
// none if both have the same. A node that takes no records has still answered.
func (c Client) Exchange(ctx context.Context, node ident.PublicKey, l *network.List) ([]ident.Signed, error) {
	_, part, err := c.ask(ctx, node, request{Verb: verbList, Network: l.ID(), Digest: l.Digest()})
	if err != nil || part == nil {
		return nil, err
	}
	theirs, err := network.Decode(part)
	if err != nil {
		return nil, err
	}
	has := map[ident.CID]bool{}
	for _, r := range theirs.Records {
		has[r.CID()] = true
	}
	lacks := slices.DeleteFunc(l.Records(), func(r ident.Signed) bool { return has[r.CID()] })
	for len(lacks) > 0 && ctx.Err() == nil {
		n := fitting(lacks)
		_, _, _ = c.ask(ctx, node, request{Verb: verbAdd, Network: l.ID()}, network.EncodeRecords(lacks[:n])) // the next round tries again
		lacks = lacks[n:]
	}
	return theirs.Records, nil
}

// fitting returns how many records go into one request.
func fitting(records []ident.Signed) (n int) {
	for size := 0; n < len(records) && size < maxAdd-2*network.MaxRecord; n++ {
		size += len(records[n].Object) + 2*ident.SignatureSize
	}
	return n
}

// Claim hands in a claim. It returns nil once the node has it on disk.
func (c Client) Claim(ctx context.Context, node ident.PublicKey, id ident.CID, claim ident.Signed) error {
	_, _, err := c.ask(ctx, node, request{Verb: verbClaim, Network: id, Signed: claim})
	return err
}

// Redeem returns the inviter's list with its removals, and usable addresses of other nodes.
func (c Client) Redeem(ctx context.Context, node ident.PublicKey, id ident.CID, secret invitation.Secret, signed ident.Signed) (*network.List, []string, error) {
	a, part, err := c.ask(ctx, node, request{Verb: verbRedeem, Network: id, Secret: secret, Signed: signed})
	if err != nil {
		return nil, nil, err
	}
	l, err := network.Parse(part)
	if err != nil {
		return nil, nil, err
	}
	if applicant, err := l.Applicant(signed); err != nil || l.ID() != id || !l.Admits(applicant) {
		return nil, nil, fmt.Errorf("%w: its list lacks the admission", rpc.ErrProtocol)
	}
	addrs := slices.DeleteFunc(a.Addrs[:min(len(a.Addrs), maxAddrs)], func(addr string) bool {
		return len(addr) > maxText || p2p.CheckAddress(addr) != nil
	})
	return l, addrs, nil
}

// About returns what a node says of itself.
func (c Client) About(ctx context.Context, node ident.PublicKey) (About, error) {
	a, _, err := c.ask(ctx, node, request{Verb: verbAbout})
	if err == nil && !a.About.valid() {
		return About{}, fmt.Errorf("%w: what it says of itself is out of bounds", rpc.ErrProtocol)
	}
	return a.About, err
}

// Backups asks a node how it judges the participants' backups. Only an operator's node gets an answer.
func (c Client) Backups(ctx context.Context, node ident.PublicKey) ([]Backups, error) {
	_, part, err := c.ask(ctx, node, request{Verb: verbBackups})
	if err != nil {
		return nil, err
	}
	var said backupsPart
	if err := wire.Decode(part, &said); err != nil {
		return nil, fmt.Errorf("%w: %w", rpc.ErrProtocol, err)
	}
	if len(said.Participants) > MaxBackups {
		return nil, fmt.Errorf("%w: it reports on %d participants", rpc.ErrProtocol, len(said.Participants))
	}
	return said.Participants, nil
}
