package catchup

import (
	"context"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/member"
	"holdfast/node/members"
)

// This file holds how a member learns of the undos that have no certificate. The list of releases does not show them.

// asksInTrash is how often a member asks within a trash time. Those that know of an undo may be away at first.
const asksInTrash = 8

// inheritance is the last time that enough members have answered about a vault's inherited releases.
type inheritance struct {
	newest ident.CID // of those releases
	at     time.Time
}

// inheritUndos asks the other members about the releases of earlier charters that are in this member's trash.
func (t *vaultPull) inheritUndos(ctx context.Context, charter ledger.Charter) {
	if charter.Number < 2 {
		return
	}
	if err := t.askAboutInherited(ctx, charter); err != nil && ctx.Err() == nil {
		t.Log.Debug("the undos of earlier rule sets are not known yet", "vault", t.vault.String(), "reason", err)
	}
}

func (t *vaultPull) askAboutInherited(ctx context.Context, charter ledger.Charter) error {
	var releases []ident.CID
	err := t.use(ctx, func(s *member.Store) (err error) {
		releases, err = s.InheritedReleases(t.vault)
		return err
	})
	if err != nil || len(releases) == 0 {
		return err
	}
	now := inheritance{newest: releases[len(releases)-1], at: t.Now()}
	t.mu.Lock()
	last := t.inherited[t.vault]
	t.mu.Unlock()
	if last.newest == now.newest && now.at.Sub(last.at).Abs() < charter.Terms().Trash/asksInTrash {
		return nil
	}
	for some := range slices.Chunk(releases, ledger.MaxStates) {
		if err := t.inherit(ctx, charter, some); err != nil {
			return err
		}
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.inherited[t.vault] = now
	return nil
}

func (t *vaultPull) inherit(ctx context.Context, charter ledger.Charter, releases []ident.CID) error {
	nonce, err := members.NewNonce()
	if err != nil {
		return err
	}
	var standings []ident.Signed
	for _, a := range members.AskAll(ctx, t.others(charter), func(ctx context.Context, m ledger.Member) (ident.Signed, error) {
		return t.At(m.Node).Standing(ctx, t.vault, nonce, releases)
	}) {
		standings = append(standings, a.Value)
	}
	return t.use(ctx, func(s *member.Store) error { return s.InheritUndos(t.vault, releases, nonce, standings) })
}
