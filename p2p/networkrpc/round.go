package networkrpc

import (
	"context"
	"errors"
	"slices"
	"time"

	"holdfast/internal/fan"
	"holdfast/internal/ident"
	"holdfast/internal/pace"
	"holdfast/p2p/network"
	"holdfast/p2p/rpc"
)

// AtOnce is how many nodes are asked at the same time.
const AtOnce = 16

// AskLimit is how long one node may take.
const AskLimit = 30 * time.Second

// surveyLimit is shorter, because a person waits.
const surveyLimit = 10 * time.Second

// Holder has a list that a round brings up to date. It is safe for concurrent use.
type Holder interface {
	List() *network.List
	Add(records []ident.Signed) error
}

// Round exchanges records with the nodes of all operators that are not removed, also with those
// that it learns of meanwhile. Self is the asking node; zero for a client.
func (c Client) Round(ctx context.Context, h Holder, self ident.PublicKey) network.Round {
	return c.RoundWithout(ctx, h, self, func(ident.PublicKey) bool { return false })
}

// RoundWithout is Round, except that it leaves some nodes out. They are missing in the result.
func (c Client) RoundWithout(ctx context.Context, h Holder, self ident.PublicKey, spare func(ident.PublicKey) bool) network.Round {
	round := network.Round{self: true}
	for ctx.Err() == nil {
		nodes := slices.DeleteFunc(h.List().Nodes(), func(node ident.PublicKey) bool { _, asked := round[node]; return asked || spare(node) })
		if len(nodes) == 0 {
			break
		}
		merged := fan.Map(nodes, AtOnce, func(node ident.PublicKey) bool {
			ctx, cancel := pace.Within(ctx, AskLimit)
			defer cancel()
			records, err := c.Exchange(ctx, node, h.List())
			if err == nil {
				err = h.Add(records)
			}
			return err == nil || errors.Is(err, network.ErrFull)
		})
		for i, node := range nodes {
			round[node] = merged[i]
		}
	}
	delete(round, ident.PublicKey{})
	return round
}

// Report is a node's answer to About.
type Report struct {
	Node     ident.PublicKey `cbor:"node"`
	Answered bool            `cbor:"answered"`
	About    About           `cbor:"about"`
	Refusal  string          `cbor:"refusal,omitempty"` // the reason of a node that has refused; Answered is false then
}

// Survey asks nodes about themselves, and returns the reports in their order.
func (c Client) Survey(ctx context.Context, nodes []ident.PublicKey) []Report {
	return fan.Map(nodes, 4*AtOnce, func(node ident.PublicKey) Report {
		ctx, cancel := pace.Within(ctx, surveyLimit)
		defer cancel()
		about, err := c.About(ctx, node)
		if refusal, ok := errors.AsType[*rpc.Refusal](err); ok {
			return Report{Node: node, Refusal: refusal.Reason()}
		}
		if err != nil {
			return Report{Node: node}
		}
		return Report{Node: node, Answered: true, About: about}
	})
}
