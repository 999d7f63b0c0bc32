package carry

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"holdfast/internal/ident"
	"holdfast/internal/typed"
	"holdfast/ledger"
	"holdfast/vault"
	"holdfast/vault/catalog"
	"holdfast/vault/deletion/requests"
)

// This file holds the rule of how holds follow a replacement.

// StrictHolds returns why no request can delete a snapshot now, for each that has a strict hold as of the last
// Sync. Such a snapshot gets no replacement: that would only take more space.
func StrictHolds(s *vault.Session) map[ident.CID]error {
	held := map[ident.CID]error{}
	for id, kept := range s.Replica.History.Kept() {
		if until := kept.Against(ledger.RequestRelease); s.Replica.Options.Now().Before(until) {
			held[id] = fmt.Errorf("it %w until %s", requests.ErrHeld, typed.FormatTime(until))
		}
	}
	return held
}

// Replacement names the entry of a snapshot, and that of one which is to take its place.
type Replacement struct{ Old, New ident.CID }

// PassHolds gives replacements the holds that their originals had at the last Sync. It must succeed before
// the deletion of an original is requested, and adds nothing when it is repeated.
func PassHolds(ctx context.Context, s *vault.Session, all []Replacement) error {
	var wanted []vault.Hold
	kept := s.Replica.History.Kept()
	for _, r := range all {
		wanted = append(wanted, vault.HoldsLike(r.New, kept[r.Old])...)
	}
	if _, err := s.Hold(ctx, wanted); err != nil {
		return fmt.Errorf("pass holds on to the new snapshots: %w", err)
	}
	return nil
}

// PassLateHolds is PassHolds for snapshots that were held after their deletion was requested. Any machine can
// carry that request out, and a hold does not stop it unless it is strict. It calls Begin if there is a replacement.
func PassLateHolds(ctx context.Context, s *vault.Session, held []catalog.Snapshot) error {
	asked, _, err := Deletions(ctx, s)
	strict, leaving := StrictHolds(s), map[string]ident.CID{}
	for _, snap := range held {
		if id := snap.Link.CID; asked[id].Defined() && strict[id] == nil {
			leaving[snap.ID()] = id
		}
	}
	if err != nil || len(leaving) == 0 {
		return err
	}
	all, err := s.Catalog.Snapshots(ctx, catalog.Filter{Objects: true, Brief: true})
	if err != nil {
		return err
	}
	var replacements []Replacement
	for _, snap := range all {
		if old := cmp.Or(leaving[snap.Info.CarriedFrom()], leaving[snap.Original()]); old.Defined() && !asked[snap.Link.CID].Defined() {
			replacements = append(replacements, Replacement{old, snap.Link.CID})
		}
	}
	if len(replacements) == 0 {
		return nil
	}
	if _, err := s.Begin(ctx); err != nil {
		return err
	}
	return PassHolds(ctx, s, replacements)
}

// PassHoldsBefore is PassLateHolds before a request is carried out: a job, or a device that cannot read, may
// have held its targets meanwhile. It does nothing without full rights.
func PassHoldsBefore(ctx context.Context, s *vault.Session, k requests.Case) error {
	kept := s.Replica.History.Kept()
	isHeld := func(id ident.CID) bool { return s.Replica.Options.Now().Before(ledger.Time(kept[id].Until)) }
	if s.Replica.Rights() != ledger.Full || !k.State.Open() || !slices.ContainsFunc(k.Request.Targets, isHeld) {
		return nil
	}
	held, err := s.Catalog.Held(ctx)
	if err != nil {
		return err
	}
	return PassLateHolds(ctx, s, held)
}
