package node

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/evict"
	"holdfast/node/volume"
	"holdfast/placement/margin"
	"holdfast/store/seats"
)

const evictPath = "/evict"

// Evict gives the operator's order to the node that runs in dir.
func Evict(ctx context.Context, dir string, order evict.Order) (outcome evict.Outcome, err error) {
	answer, err := adminPost(ctx, dir, evictPath, order)
	if errors.Is(err, errNoRoute) {
		return outcome, fmt.Errorf("%w; restart the node with this version of holdfast", err)
	}
	if err != nil {
		return outcome, err
	}
	return outcome, json.Unmarshal(answer, &outcome)
}

func evictErrors() []passed {
	return []passed{
		{"no-notice", evict.ErrNoNotice}, {"notice-runs", evict.ErrEarly}, {"no-data", evict.ErrNoData},
		{"own-store", evict.ErrOwnStore},
	}
}

func (n *Node) serveEvict(w http.ResponseWriter, r *http.Request) {
	var order evict.Order
	if err := json.NewDecoder(io.LimitReader(r.Body, adminLimit)).Decode(&order); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	outcome, err := n.evict(r.Context(), order)
	if err != nil {
		refuse(w, err)
		return
	}
	outcome.Now = n.now()
	w.Header().Set("Content-Type", "application/json")
	if err := json.NewEncoder(w).Encode(outcome); err != nil {
		n.log.Debug("answer not sent", "error", err)
	}
}

func (n *Node) evict(ctx context.Context, order evict.Order) (o evict.Outcome, err error) {
	own := n.evictions.own
	switch _, isSeat := seats.ParseZone(n.keys.Cert.Zone); {
	case isSeat || n.orders != nil:
		return o, evict.ErrOwnStore
	case order.Action == evict.List:
		return evict.Outcome{Own: own.All(), Heard: n.evictions.heard.All()}, nil
	case order.Action == evict.Show:
		return n.showEviction(ctx, order.Vault)
	}
	o.Record, err = own.Obey(ctx, order)
	n.changes.Report() // a notice may stand despite an error
	if err != nil {
		return o, err
	}
	n.evictions.sweep.Trigger()
	o.Untold = own.Tell(ctx, order.Vault)
	return o, nil
}

func (n *Node) showEviction(ctx context.Context, vault ident.CID) (o evict.Outcome, err error) {
	if o.Facts, err = n.evictions.own.Facts(ctx, vault); err != nil {
		return o, err
	}
	o.Record, o.Heard = n.evictions.own.Of(vault), n.evictions.heard.Of(vault)
	err = n.volume.Use(ctx, func(p *volume.Stores) error {
		if v, unknown := ledgerOf(p, vault); unknown == nil && n.isMemberOf(v.Charter) {
			o.With, o.Without = n.marginsAround(p, v, o.Facts.SilentNodes, o.Record.Evicted())
		}
		return nil
	})
	return o, err
}

func (n *Node) isMemberOf(charter ledger.Charter) bool {
	_, isMember := charter.MemberByNode(n.keys.Cert.Node)
	return isMember
}

// marginsAround returns a vault's margin with this node and without it. Members that have just been silent count as
// lost, since the audits may not have noticed yet.
func (n *Node) marginsAround(p *volume.Stores, v margin.Vault, silent []ident.PublicKey, isEvicted bool) (with, without *margin.Margin) {
	self, losses := n.keys.Cert.Node, n.lossesOf(p, v).Now
	losses.Down = slices.Concat(losses.Down, silent)
	losses.Evicting = append(losses.Evicting, self)
	without = new(v.After(losses))
	if !isEvicted {
		losses.Evicting = slices.DeleteFunc(losses.Evicting, func(node ident.PublicKey) bool { return node == self })
	}
	return new(v.After(losses)), without
}
