package evict

import (
	"context"
	"fmt"
	"time"

	"holdfast/internal/ident"
	"holdfast/placement/margin"
)

// Action is what the operator's command asks of the node.
type Action string

// The actions. List and Show begin nothing.
const (
	List       Action = "list"
	Show       Action = "show"
	GiveNotice Action = "notice"
	Confirm    Action = "confirm"
	Cancel     Action = "cancel"
)

// Order comes through the node's admin listener, and never from a peer.
type Order struct {
	Action Action    `json:"action"`
	Vault  ident.CID `json:"vault"`
}

// Outcome is the node's answer to an order.
type Outcome struct {
	Now    time.Time `json:"now"`
	Record Record    `json:"record"`
	Untold []string  `json:"untold"` // members that have not taken the notice

	// For Show. A node that is no member knows no margin.
	Facts   Facts          `json:"facts"`
	With    *margin.Margin `json:"with"` // this node's shards
	Without *margin.Margin `json:"without"`

	Own   []Record `json:"own"`   // for List
	Heard []Report `json:"heard"` // for List and Show
}

// Obey carries out an order that changes an eviction.
func (e *Evictor) Obey(ctx context.Context, o Order) (Record, error) {
	switch o.Action {
	case GiveNotice:
		return e.giveNotice(ctx, o.Vault)
	case Confirm:
		return e.confirm(ctx, o.Vault)
	case Cancel:
		return e.cancel(o.Vault)
	}
	return Record{}, fmt.Errorf("unknown action %.20q", o.Action)
}
