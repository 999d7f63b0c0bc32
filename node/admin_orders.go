package node

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/member"
	"holdfast/node/order"
	"holdfast/node/volume"
)

const (
	obeyPath = "/obey"
	// obeyFor is how long a seat erases before it answers. The command then asks again.
	obeyFor = changeTimeout / 2
)

// ErrNoOrders says that a node takes no orders: its program is older, or no store runs it.
var ErrNoOrders = errors.New("the node takes no orders")

// Obey has the seat that runs in dir read its orders, and work on those of a vault for a while. The zero vault only
// shows whether it takes orders.
func Obey(ctx context.Context, dir string, vault ident.CID) (r order.Report, err error) {
	var vaults []ident.CID
	if vault.Defined() {
		vaults = append(vaults, vault)
	}
	answer, err := adminPost(ctx, dir, obeyPath, vaults)
	if errors.Is(err, errNoRoute) {
		return r, ErrNoOrders
	} else if err != nil {
		return r, err
	}
	return r, json.Unmarshal(answer, &r)
}

func (n *Node) serveObey(w http.ResponseWriter, r *http.Request) {
	var vaults []ident.CID
	if err := json.NewDecoder(io.LimitReader(r.Body, adminLimit)).Decode(&vaults); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	n.obeying.Lock()
	defer n.obeying.Unlock()
	if err := n.orders.Load(); err != nil {
		n.log.Warn("an order is damaged, and does not count", "error", err)
	}
	var all order.Report
	for _, vault := range vaults {
		one, err := n.obey(r.Context(), vault)
		if err != nil {
			refuse(w, err)
			return
		}
		all = all.Add(one)
	}
	if err := json.NewEncoder(w).Encode(all); err != nil {
		n.log.Debug("answer not sent", "error", err)
	}
}

// obey reports nothing of a vault that this seat does not know.
func (n *Node) obey(ctx context.Context, vault ident.CID) (r order.Report, err error) {
	var chain ledger.Chain
	err = n.volume.Use(ctx, func(p *volume.Stores) (err error) {
		if chain, err = p.Member.Chain(vault); err == nil {
			r.Waiting, err = p.Member.EndOrderedTrash(vault)
		}
		return err
	})
	if errors.Is(err, member.ErrUnknownVault) {
		return r, nil
	} else if err != nil {
		return r, fmt.Errorf("end the trash time: %w", err)
	}
	var delay error
	r.Leftovers, r.Unfinished, delay = n.eraseOrdered(ctx, vault, obeyFor)
	waiting, ordered, err := n.released.Followed(ctx, chain)
	if err != nil {
		return r, err
	}
	r.Waiting, r.Unfinished = append(r.Waiting, waiting...), r.Unfinished || ordered
	if delay != nil {
		r.Why = delay.Error()
	}
	return r, n.volume.Use(ctx, func(p *volume.Stores) error {
		if err := freeRemoved(ctx, p, vault); err != nil {
			return err
		}
		r.Used = p.Book.VaultUsage()[vault].Bytes
		for d, err := range p.Shelf.Discards(ctx, vault) {
			if err != nil {
				return err
			}
			r.Trash += d.Bytes
		}
		return nil
	})
}

// eraseOrdered returns the bytes of leftovers that stay, and whether it was cut off. Delay may concern any release.
func (n *Node) eraseOrdered(ctx context.Context, vault ident.CID, limit time.Duration) (leftovers int64, cutOff bool, delay error) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	leftovers, err := n.provisional.ClearLeftovers(ctx, vault, n.orders.Covers)
	delay = errors.Join(err, n.released.Obey(ctx, vault))
	return leftovers, err != nil || ctx.Err() != nil, delay
}

// freeRemoved gives the space of removed shards back now, and not some seconds later. Their files stay until a volume
// has written its index, which it does before the first page of a listing.
func freeRemoved(ctx context.Context, p *volume.Stores, vault ident.CID) error {
	for _, err := range p.Shelf.List(ctx, vault) {
		return err
	}
	return nil
}
