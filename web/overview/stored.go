package overview

import (
	"context"
	"errors"
	"fmt"

	"holdfast/bucket/table"
	"holdfast/gateway"
)

// mostPins is how many pins Stored keeps.
const mostPins = 200

// Stored is what other programs store in a vault.
type Stored struct {
	Buckets []gateway.Listed
	Pins    []gateway.Pin // the newest
	AllPins int
	Stale   bool // the newest writes may be missing
}

// Stored asks this machine's gateway, or else the nodes. It fails if it cannot tell whether there is anything.
func (v Vault) Stored(ctx context.Context) (s Stored, err error) {
	client, err := gateway.Connect(ctx, gateway.Config{Home: v.Home, Name: v.Name, ReadOnly: true})
	if err != nil {
		return s, err
	}
	defer func() { err = errors.Join(err, client.Close(ctx)) }()
	l, err := gateway.ListBuckets().Do(ctx, client, struct{}{}, gateway.Streams{})
	if err != nil {
		return s, err
	}
	state, err := gateway.ListPins(ctx, client, func(p gateway.Pin) {
		if s.AllPins++; s.AllPins <= mostPins {
			s.Pins = append(s.Pins, p)
		}
	})
	if s.Buckets, s.Stale = l.Buckets, l.State.Stale || state.Stale; err == nil && len(s.Buckets)+s.AllPins == 0 && state.Unsure {
		err = fmt.Errorf("cannot tell whether the vault has buckets or pins: %w", table.ErrUnavailable)
	}
	return s, err
}
