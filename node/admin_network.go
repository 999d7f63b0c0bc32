package node

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/node/participants"
	"holdfast/p2p/network"
	"holdfast/p2p/networkrpc"
)

// networkPath is where the admin listener takes orders about the closed network.
const networkPath = "/network"

// roundWait is how long an order waits for the other nodes, well within changeTimeout.
const roundWait = 12 * time.Second

// networkOrder is an invitation, its withdrawal, a vote, or with none of these a look.
type networkOrder struct {
	Invite   *participants.Terms `json:"invite,omitempty"`
	Withdraw string              `json:"withdraw,omitempty"` // the invited name
	Vote     *networkVote        `json:"vote,omitempty"`
	Ask      bool                `json:"ask,omitempty"`
}

type networkVote struct {
	Participant string `json:"participant"`
	Remove      bool   `json:"remove"`
}

type networkAnswer struct {
	List      []byte              `cbor:"list"`
	Self      ident.PublicKey     `cbor:"self"`
	Reports   []networkrpc.Report `cbor:"reports,omitempty"`
	Target    ident.PublicKey     `cbor:"target,omitzero"`
	Line      string              `cbor:"line,omitempty"`
	Expires   int64               `cbor:"expires,omitempty"` // seconds since 1970
	Withdrawn int                 `cbor:"withdrawn,omitempty"`
}

// NetworkView is a closed network as one node sees it.
type NetworkView struct {
	List    *network.List
	Self    ident.PublicKey     // the node's operator
	Reports []networkrpc.Report // of the nodes of all operators that are not removed, if they were asked
}

// Invitation is one that a node has made.
type Invitation struct {
	Line     string
	Expires  time.Time
	SameName []network.Participant // that are not removed
}

// Invite has the node that runs in dir make an invitation.
func Invite(ctx context.Context, dir string, t participants.Terms) (Invitation, error) {
	v, a, err := orderNetwork(ctx, dir, networkOrder{Invite: &t})
	if err != nil {
		return Invitation{}, fmt.Errorf("invite: %w", err)
	}
	return Invitation{a.Line, time.Unix(a.Expires, 0), v.List.Named(t.Name)}, nil
}

// Withdrawal is the result of WithdrawInvitations.
type Withdrawal struct {
	Count    int
	SameName []network.Participant // that are not removed
}

// WithdrawInvitations has the node that runs in dir forget its unused invitations for a name.
func WithdrawInvitations(ctx context.Context, dir, name string) (Withdrawal, error) {
	v, a, err := orderNetwork(ctx, dir, networkOrder{Withdraw: name})
	if err == nil && a.Withdrawn == 0 { // it has taken the order for a look
		err = errors.New("the node still runs an older program; restart it, and run the same command again")
	}
	if err != nil {
		return Withdrawal{}, fmt.Errorf("withdraw: %w", err)
	}
	return Withdrawal{a.Withdrawn, v.List.Named(name)}, nil
}

// VoteRemoval has the node that runs in dir vote for the removal of a participant, named as for
// network.List.Find, or withdraw its vote. It returns the participant after a round with the other nodes.
func VoteRemoval(ctx context.Context, dir, participant string, remove bool) (NetworkView, network.Participant, error) {
	v, a, err := orderNetwork(ctx, dir, networkOrder{Vote: &networkVote{participant, remove}})
	if err != nil {
		return v, network.Participant{}, fmt.Errorf("vote: %w", err)
	}
	target, _ := v.List.Participant(a.Target)
	return v, target, nil
}

// ViewNetwork returns the closed network of the node that runs in dir. With ask the node makes a
// round, and asks the others about themselves.
func ViewNetwork(ctx context.Context, dir string, ask bool) (NetworkView, error) {
	v, _, err := orderNetwork(ctx, dir, networkOrder{Ask: ask})
	return v, err
}

func orderNetwork(ctx context.Context, dir string, o networkOrder) (v NetworkView, a networkAnswer, err error) {
	p, err := adminPost(ctx, dir, networkPath, o)
	if err != nil {
		return v, a, err
	}
	if err := wire.Decode(p, &a); err != nil {
		return v, a, fmt.Errorf("read answer: %w", err)
	}
	v.Self, v.Reports = a.Self, a.Reports
	v.List, err = network.Parse(a.List)
	return v, a, err
}

func (n *Node) serveNetworkOrder(w http.ResponseWriter, r *http.Request) {
	var o networkOrder
	if err := json.NewDecoder(http.MaxBytesReader(w, r.Body, adminLimit)).Decode(&o); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	a, err := n.obeyNetwork(r.Context(), o)
	var p []byte
	if err == nil {
		p, err = wire.Encode(a)
	}
	if err != nil {
		refuse(w, err)
		return
	}
	w.Header().Set("Content-Type", "application/cbor")
	if _, err := w.Write(p); err != nil {
		n.log.Debug("answer not sent", "error", err)
	}
}

func (n *Node) obeyNetwork(ctx context.Context, o networkOrder) (a networkAnswer, err error) {
	switch {
	case n.keeper == nil:
		return a, participants.ErrOpen
	case n.keeper.List() == nil:
		return a, networkrpc.ErrNoList
	}
	ctx, cancel := context.WithTimeout(ctx, roundWait)
	defer cancel()
	switch {
	case o.Invite != nil:
		inv, err := n.keeper.Invite(*o.Invite)
		if err == nil {
			a.Line, err = inv.Line()
		}
		if a.Expires = inv.Expires.Unix(); err != nil {
			return a, err
		}
	case o.Withdraw != "":
		if a.Withdrawn, err = n.keeper.Withdraw(o.Withdraw); err != nil {
			return a, err
		}
	case o.Vote != nil:
		if a.Target, err = n.keeper.Vote(o.Vote.Participant, o.Vote.Remove); err != nil {
			return a, err
		}
		if err := n.noteRemoval(a.Target, o.Vote.Remove); err != nil {
			return a, err
		}
		_ = n.keeper.Sync(ctx) // the vote is on disk, and spreads later too
	case o.Ask:
		synced := make(chan error, 1)
		go func() { synced <- n.keeper.Sync(ctx) }()
		a.Reports = n.keeper.Survey(ctx)
		<-synced // a round that is not over leaves the list as it is
	}
	a.List, a.Self = n.keeper.List().Encode(), n.keys.Cert.Operator
	return a, nil
}

// networkErrors are the refusals of an order that keep their meaning.
func networkErrors() []passed {
	return []passed{
		{"open-network", participants.ErrOpen}, {"terms", participants.ErrTerms}, {"no-list", networkrpc.ErrNoList}, {"storage", networkrpc.ErrStorage},
		{"name", network.ErrName}, {"stranger", network.ErrStranger}, {"ambiguous", network.ErrAmbiguous},
		{"removed", network.ErrRemoved}, {"departed", network.ErrDeparted}, {"list-full", network.ErrFull}, {"last", network.ErrLast},
		{"not-invited", participants.ErrNotInvited},
	}
}
