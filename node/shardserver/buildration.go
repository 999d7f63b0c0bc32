package shardserver

import (
	"errors"
	"slices"
	"sync"
	"time"

	"holdfast/internal/ident"
	"holdfast/store"
)

// A build that succeeds is paid for by the device's quota. This file holds the limit of those that do not.
// Devices and vaults can be invented, so there is a limit for all together.
//
// SPEC: A node begins no build while 8 of that device, or 64 in all, are under way or have failed within an hour.
const (
	buildsOfDevice = 8
	buildsOfAll    = 64
	failureCounts  = time.Hour
)

var (
	errRationed = errors.New("too many builds are under way or have failed")
	errUnderWay = errors.New("the row is being built")
)

// buildRation is safe for concurrent use.
type buildRation struct {
	mu     sync.Mutex
	unpaid []*unpaidBuild
}

type unpaidBuild struct {
	device ident.PublicKey
	shard  store.Key
	failed time.Time // zero while it is under way
}

// begin enters a build. The caller calls end once.
func (r *buildRation) begin(device ident.PublicKey, shard store.Key, now func() time.Time) (end func(stored bool), err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.unpaid = slices.DeleteFunc(r.unpaid, func(b *unpaidBuild) bool {
		return !b.failed.IsZero() && now().Sub(b.failed).Abs() >= failureCounts
	})
	own := 0
	for _, b := range r.unpaid {
		if b.shard == shard && b.failed.IsZero() {
			return nil, errUnderWay
		}
		if b.device == device {
			own++
		}
	}
	if own >= buildsOfDevice || len(r.unpaid) >= buildsOfAll {
		return nil, errRationed
	}
	b := &unpaidBuild{device: device, shard: shard}
	r.unpaid = append(r.unpaid, b)
	return func(stored bool) {
		r.mu.Lock()
		defer r.mu.Unlock()
		if b.failed = now(); stored {
			r.unpaid = slices.DeleteFunc(r.unpaid, func(o *unpaidBuild) bool { return o == b })
		}
	}, nil
}
