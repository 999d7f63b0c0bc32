package carry

import (
	"context"
	"errors"
	"slices"
	"strings"

	"holdfast/internal/ident"
	"holdfast/internal/typed"
	"holdfast/vault"
	"holdfast/vault/catalog"
)

// Selection chooses snapshots: those that are named, or else all that match.
type Selection struct {
	Refs   []string
	Filter catalog.Filter

	everything bool               // see PlanMove
	skip       map[ident.CID]bool // snapshots that a move leaves behind
}

// Skipped is a snapshot that could not be dealt with.
type Skipped struct {
	Snapshot catalog.Snapshot
	Err      error
}

// These keep this device from signing what may be a thief's without being told to.
var (
	errRevoked = errors.New("its device is revoked; name the snapshot if you trust it, by its ID")
	errForeign = errors.New("another machine has carried it with this device's key; name the snapshot if you trust it, by its ID")
)

// list returns the chosen snapshots, oldest first.
func (sel Selection) list(ctx context.Context, s *vault.Session) ([]catalog.Snapshot, error) {
	if err := s.Replica.CheckRead(); err != nil {
		return nil, err
	}
	if len(sel.Refs) == 0 {
		all, err := s.Catalog.Snapshots(ctx, sel.Filter)
		return catalog.InOrder(all), err
	}
	var out []catalog.Snapshot
	for _, ref := range sel.Refs {
		snap, err := s.Catalog.Resolve(ctx, ref, sel.Filter)
		if err != nil {
			return nil, err
		}
		out = append(out, snap)
	}
	return slices.CompactFunc(catalog.InOrder(out), func(a, b catalog.Snapshot) bool { return a.Link.CID == b.Link.CID }), nil
}

// names reports whether a snapshot is named by its ID. "latest" names none: a thief decides what it means.
func (sel Selection) names(snap catalog.Snapshot) bool {
	return sel.everything || slices.ContainsFunc(sel.Refs, func(ref string) bool { return strings.HasPrefix(snap.ID(), typed.Ref(ref)) })
}

// distrust says why a snapshot is carried only if it is named, as of FindForeign.
func (sel Selection) distrust(s *vault.Session, snap catalog.Snapshot) error {
	switch {
	case sel.names(snap):
	case s.Replica.History.Revoked[snap.Link.Entry.Lane], snap.Info.Carried != nil && s.Replica.History.Revoked[snap.Info.Carried.Lane]:
		return errRevoked
	case snap.SpeaksForAnother() && s.Replica.IsForeign(snap.Link.CID):
		return errForeign
	}
	return nil
}

// madeHere reports whether this machine has signed a snapshot, as of FindForeign. What others say they have
// carried proves nothing, even with this device's key.
func madeHere(s *vault.Session, snap catalog.Snapshot) bool {
	return snap.Link.Entry.Lane == s.Replica.Device() && !s.Replica.IsForeign(snap.Link.CID)
}
