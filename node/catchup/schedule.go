package catchup

import (
	"context"
	"maps"
	"math/rand/v2"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/node/members"
	"holdfast/node/volume"
)

// This file holds when a Puller works on which vaults.

const (
	pullLook    = time.Second // how often the loop asks whether it is time
	pullEvery   = 10 * time.Minute
	pullJitter  = 2 * time.Minute
	pullSoonest = 5 * time.Second  // between two runs, even if a vault is hurried
	pullRetry   = 15 * time.Second // after a first run in which a node did not answer; it doubles
)

// Run catches up with the other members until ctx ends.
func (u *Puller) Run(ctx context.Context) error { return u.networks.Within(u.loop.Run)(ctx) }

// Hurry has the next run through all vaults begin soon.
func (u *Puller) Hurry() {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.due = time.Time{}
	u.Changes.Report()
}

// HurryVault has all members of one vault asked soon: this node was shown something that it cannot
// follow without what it misses.
func (u *Puller) HurryVault(vault ident.CID) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.hurryLocked(vault)
}

func (u *Puller) hurryLocked(vault ident.CID) {
	u.hurried[vault] = true
	u.Changes.Report()
}

// untilDue returns how long tick has nothing to do, unless it is hurried.
func (u *Puller) untilDue() time.Duration {
	now := u.Now()
	u.mu.Lock()
	defer u.mu.Unlock()
	if len(u.hurried) > 0 {
		return 0
	}
	return u.due.Sub(now)
}

// tick runs if it is time.
func (u *Puller) tick(ctx context.Context) error {
	now := u.Now()
	u.mu.Lock()
	all, rested, hurried := !now.Before(u.due), !now.Before(u.ended.Add(pullSoonest)), len(u.hurried) > 0
	rested = rested || u.rushed
	u.rushed = false
	if all && rested {
		u.due = now.Add(pullEvery) // Hurry may take it back during the run
	}
	u.mu.Unlock()
	if !rested || !all && !hurried {
		return nil
	}
	var round *members.Round
	if all {
		round = u.Summaries.Begin()
	}
	err := u.run(ctx, all, round)
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.ended = u.Now(); all && !u.due.IsZero() {
		u.due = u.ended.Add(u.pause(round))
	}
	return err
}

// pause returns how long the next run through all vaults waits. A node that has just started may not have
// found the others yet. The caller holds the lock.
func (u *Puller) pause(last *members.Round) time.Duration {
	if last.Missed() && u.retry < pullEvery {
		u.retry *= 2
		return u.retry / 2
	}
	u.retry = pullEvery
	return pullEvery + rand.N(pullJitter)
}

// runOnce catches up in every vault, once.
func (u *Puller) runOnce(ctx context.Context) error { return u.run(ctx, true, u.Summaries.Begin()) }

// run catches up in all vaults, or in those that are in a hurry.
func (u *Puller) run(ctx context.Context, all bool, round *members.Round) error {
	var vaults []ident.CID
	err := u.Volume.Use(ctx, func(p *volume.Stores) error {
		vaults = p.Member.All()
		return nil
	})
	if err != nil {
		return ctx.Err() // a paused volume: it is caught up with when it is back
	}
	u.forget(vaults)
	if !all {
		u.mu.Lock()
		vaults = slices.DeleteFunc(vaults, func(v ident.CID) bool { return !u.hurried[v] })
		u.mu.Unlock()
	}
	_ = u.networks.Each(ctx, vaults, func(ctx context.Context, vault ident.CID) error { return u.pull(ctx, vault, round) })
	return ctx.Err()
}

// pull catches up in one vault, and hurries it if something is left.
func (u *Puller) pull(ctx context.Context, vault ident.CID, round *members.Round) error {
	u.mu.Lock()
	if u.hurried[vault] {
		delete(u.hurried, vault)
		delete(u.caughtUp, vault)
	}
	delete(u.missed, vault)
	u.mu.Unlock()
	more, err := u.pullVault(ctx, vault, round)
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if err != nil {
		u.Log.Debug("not caught up", "vault", vault.String(), "reason", err)
	}
	if more {
		u.HurryVault(vault)
	}
	return nil
}

// forget drops what is remembered of all vaults but these.
func (u *Puller) forget(vaults []ident.CID) {
	u.late.keep(vaults)
	u.refused.keep(vaults)
	kept := setOf(vaults)
	u.mu.Lock()
	defer u.mu.Unlock()
	maps.DeleteFunc(u.hurried, func(v ident.CID, _ bool) bool { return !kept[v] })
	maps.DeleteFunc(u.damaged, func(v ident.CID, _ bool) bool { return !kept[v] })
	maps.DeleteFunc(u.caughtUp, func(v ident.CID, _ caughtUp) bool { return !kept[v] })
	maps.DeleteFunc(u.inherited, func(v ident.CID, _ inheritance) bool { return !kept[v] })
	maps.DeleteFunc(u.contacts, func(v ident.CID, _ contact) bool { return !kept[v] })
	maps.DeleteFunc(u.missed, func(v ident.CID, _ map[ident.PublicKey]time.Time) bool { return !kept[v] })
	maps.DeleteFunc(u.cursors, func(c pullCursor, _ pullPlace) bool { return !kept[c.vault] })
	maps.DeleteFunc(u.reviews, func(c pullCursor, _ review) bool { return !kept[c.vault] })
	maps.DeleteFunc(u.waits, func(c pullCursor, _ int) bool { return !kept[c.vault] })
}

func setOf(vaults []ident.CID) map[ident.CID]bool {
	set := make(map[ident.CID]bool, len(vaults))
	for _, v := range vaults {
		set[v] = true
	}
	return set
}
