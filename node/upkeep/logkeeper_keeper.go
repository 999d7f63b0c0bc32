package upkeep

import (
	"context"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"holdfast/internal/fan"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/identity"
	"holdfast/node/members"
	"holdfast/node/policy"
	"holdfast/node/volume"
	"holdfast/store/logs"
)

// LogsEvery is how often Cover and HandOver are to be called, each by a loop of its own.
const LogsEvery = 2 * time.Second

// vaultsAtOnce keeps a few vaults with silent members from delaying the others.
const vaultsAtOnce = 8

// LogKeeper looks after the logs of all vaults.
type LogKeeper struct {
	Volume   *volume.Volume
	Charters *members.Charters
	Keys     identity.Keyring
	Intent   func() policy.Intent
	Wait     time.Duration // for the gateway's commit, before a leaving node hands its logs over
	Grace    time.Duration // for the gateway's return, before any node does
	Now      func() time.Time
	Log      *slog.Logger

	// Give hands a whole file to a member's node.
	Give func(ctx context.Context, chain ledger.Chain, node ident.PublicKey, n logs.Name, file []byte) error
	// List asks a member's node for its files.
	List func(ctx context.Context, chain ledger.Chain, node ident.PublicKey, q logs.Query) (logs.Listing, error)

	mu     sync.Mutex
	vaults map[ident.CID]*state
}

// state is what is remembered of a vault while a commit may still change one of its logs.
type state struct {
	asking, handing pause
	healing         pause
	leaving         time.Time // when this process first found the node leaving
	given           map[version]map[ident.PublicKey]bool
}

// pause doubles the time between attempts. It is safe from a clock that is set back.
type pause struct {
	last time.Time
	wait time.Duration
}

// over reports whether the next attempt is due, and counts it.
func (p *pause) over(now time.Time, longest time.Duration) bool {
	if now.Sub(p.last).Abs() < p.wait {
		return false
	}
	p.last, p.wait = now, min(max(2*p.wait, LogsEvery), longest)
	return true
}

// with calls f with a vault's state, under the lock.
func (k *LogKeeper) with(vault ident.CID, f func(s *state)) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.vaults == nil {
		k.vaults = map[ident.CID]*state{}
	}
	if k.vaults[vault] == nil {
		k.vaults[vault] = &state{}
	}
	f(k.vaults[vault])
}

// IsIdle reports whether Cover and HandOver have nothing to do until the volume reports a change.
func (k *LogKeeper) IsIdle() bool {
	settled := k.Volume.LogsAreSettled()
	k.mu.Lock()
	defer k.mu.Unlock()
	return settled && len(k.vaults) == 0
}

// each calls f for the vaults with logs that need care. What fails is logged, and tried again by a later call.
func (k *LogKeeper) each(ctx context.Context, failure string, level slog.Level, f func(ctx context.Context, vault ident.CID) error) error {
	var vaults []ident.CID
	err := k.Volume.Use(ctx, func(p *volume.Stores) error {
		vaults = p.Logs.Vaults()
		return nil
	})
	if err != nil {
		return volume.IgnorePaused(err)
	}
	k.mu.Lock()
	maps.DeleteFunc(k.vaults, func(id ident.CID, _ *state) bool { return !slices.Contains(vaults, id) })
	k.mu.Unlock()
	fan.Each(vaults, vaultsAtOnce, func(vault ident.CID) {
		if err := f(ctx, vault); err != nil && ctx.Err() == nil {
			k.Log.Log(ctx, level, failure, "vault", vault.String(), "reason", err)
		}
	})
	return nil
}
