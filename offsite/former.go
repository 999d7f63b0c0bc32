package offsite

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"holdfast/internal/ident"
	"holdfast/offsite/destination"
	"holdfast/offsite/layout"
	"holdfast/offsite/remote"
	"holdfast/vault/oldvault"
)

// This file holds the rule of how a friend gets back the space of a former vault. The owner has no login there.
//
// SPEC: At a friend, a run deletes the copy of the vault that this one was moved from, as its locks end, once the
// present copy is complete and its vault is 60 days old.
// SPEC: That copy stays unless the move has carried everything, and has seen each entry and undo that the copy lists.

// isCarried reports whether the new vault has all that these versions of the old vault's copy hold.
func isCarried(from oldvault.Source, all []remote.Version) bool {
	return from.Whole && !slices.ContainsFunc(all, func(v remote.Version) bool {
		_, o, _ := layout.Parse(v.Name)
		addsData := o.Kind == layout.Entry || o.Kind == layout.Undo
		return addsData && !from.HasSeen(o.ID)
	})
}

// IsCarried reports whether a move from that vault has carried all that its copy has.
func (v OtherVault) IsCarried(from oldvault.Source) bool { return isCarried(from, v.versions) }

// dropFormer also notes what is left of that copy. A vault that has merely had the same name stays: nothing of it was carried.
func (m *mirror) dropFormer(ctx context.Context, from oldvault.Source) error {
	movedFrom := from.Vault
	if !movedFrom.Defined() || !m.record.Address.IsFriend() {
		return nil
	}
	all, err := m.versionsOf(ctx, movedFrom)
	isWhole := isCarried(from, all)
	if isDue := isWhole && m.record.IsComplete() && m.now().Sub(m.record.Begun) >= destination.Promise; err == nil && isDue {
		all, err = m.deleteUnlocked(ctx, all)
	}
	if err != nil {
		return fmt.Errorf("delete the copy of the former vault: %w", err)
	}
	former := &m.record.Former
	switch {
	case len(all) > 0 && former.Vault != movedFrom:
		*former = destination.Copy{Vault: movedFrom}
	case len(all) == 0 && former.Vault == movedFrom:
		*former = destination.Copy{}
	}
	if len(all) > 0 {
		former.Objects, former.Bytes = int64(len(all)), 0
		former.Compared, former.Uncarried = true, !isWhole
	}
	for _, v := range all {
		former.Bytes += v.Size
	}
	return m.save()
}

func (m *mirror) versionsOf(ctx context.Context, vault ident.CID) (all []remote.Version, _ error) {
	for _, folder := range layout.FoldersOf(vault) {
		for v, err := range m.store.List(ctx, folder) {
			if err != nil {
				return nil, err
			}
			if all = append(all, v); len(all) > maxListed {
				return nil, fmt.Errorf("it has over %d versions", maxListed)
			}
		}
	}
	return all, nil
}

// deleteUnlocked returns the versions that stay. The ledger stays as long as a shard does, and the first charter goes
// last, since it gives the kit its right to read.
func (m *mirror) deleteUnlocked(ctx context.Context, all []remote.Version) (left []remote.Version, _ error) {
	rank := func(v remote.Version) int {
		switch _, o, _ := layout.Parse(v.Name); {
		case o.Kind == layout.Shard:
			return 0
		case isFirstCharter(v):
			return 2
		}
		return 1
	}
	for step := range 3 {
		some := slices.DeleteFunc(slices.Clone(all), func(v remote.Version) bool { return rank(v) != step })
		if len(left) > 0 {
			left = append(left, some...)
			continue
		}
		err := forAll(ctx, some, func(ctx context.Context, v remote.Version) error {
			err := m.store.Delete(ctx, v)
			if errors.Is(err, remote.ErrLocked) {
				return m.change(func() { left = append(left, v) })
			}
			if err != nil {
				return err
			}
			return m.change(func() { m.tally.Deleted++ })
		})
		if err != nil {
			return nil, err
		}
	}
	return left, nil
}

// mayGo reports whether the owner can have another vault's copy deleted as a whole.
func (m *mirror) mayGo(ctx context.Context, v OtherVault) bool {
	if !m.record.Address.IsFriend() {
		return !m.record.Locked
	}
	err := forAll(ctx, v.versions, func(ctx context.Context, file remote.Version) error {
		until, err := m.store.LockedUntil(ctx, file)
		if err == nil && until.After(m.now()) {
			return remote.ErrLocked
		}
		return err
	})
	return err == nil
}
