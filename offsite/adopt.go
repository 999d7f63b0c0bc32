package offsite

import (
	"bytes"
	"context"
	"crypto/md5"
	"encoding/hex"
	"errors"
	"time"

	"holdfast/internal/ident"
	"holdfast/offsite/layout"
	"holdfast/offsite/remote"
	"holdfast/offsite/verify"
)

// This file judges the versions that a listing has found and the inventory did not know, as after a kill.

// adopt takes the oldest version that is right, and locks it. A name's presence proves nothing.
func (m *mirror) adopt(ctx context.Context, o layout.Object, isRight func(remote.Version) (bool, error)) (found bool, _ error) {
	it := m.inv.getOrNew(o)
	for i, other := range it.Others {
		if other.Marker || other.Bad {
			continue
		}
		v := other.named(m.name(o))
		right, err := isRight(v)
		var until time.Time
		if err == nil && right && m.record.Locked {
			until, err = m.lockAdopted(ctx, v, m.wanted.hold(o))
		}
		switch {
		case errors.Is(err, remote.ErrNotFound), remote.IsWithheld(err): // one that cannot be compared is sent again
		case err != nil:
			return false, err
		case right:
			return true, m.change(func() { m.keep(o, other, until) })
		default:
			if err := m.changeItem(o, func(it *item) { it.Others[i].Bad, m.record.Harm.Damaged = true, m.record.Harm.Damaged+1 }); err != nil {
				return false, err
			}
		}
	}
	return false, nil
}

// isRight downloads a version only if its ETag does not settle the matter.
func (m *mirror) isRight(ctx context.Context, o layout.Object, v remote.Version, content []byte) (bool, error) {
	sameSize := v.Size == int64(len(content))
	if sameSize && v.ETag != "" {
		if sum := md5.Sum(content); v.ETag == hex.EncodeToString(sum[:]) {
			return true, nil
		}
	}
	if o.IsParity() {
		stored, err := readFile(ctx, m.store, v, int64(len(content)))
		return bytes.Equal(stored, content), err
	}
	if o.Kind == layout.Shard {
		if !sameSize {
			return false, nil
		}
		return isIntactShard(ctx, m.store, o.Key(m.inv.vault), v, verify.All)
	}
	stored, err := readLedgerFile(ctx, m.store, o.Kind, v)
	return err == nil && (bytes.Equal(stored, content) || m.source.Fits(o.Original(), stored)), err
}

func (m *mirror) lockAdopted(ctx context.Context, v remote.Version, held time.Time) (time.Time, error) {
	until, err := m.store.LockedUntil(ctx, v)
	if err != nil || !m.isShort(until, held) {
		return until, err
	}
	return m.extend(ctx, v, held)
}

// adoptTrash locks the shards whose release can still be undone. The vault does not serve them, so they are
// verified by their names.
func (m *mirror) adoptTrash(ctx context.Context, freed map[layout.Object]ident.CID) error {
	var trash []layout.Object
	for o := range m.unwantedShards {
		it := m.inv.get(o)
		if _, final := freed[o]; it.Kept == nil && it.Released.IsZero() && !final {
			trash = append(trash, o)
		}
	}
	return forAll(ctx, trash, func(ctx context.Context, o layout.Object) error {
		_, err := m.adopt(ctx, o, func(v remote.Version) (bool, error) { return m.isIntact(ctx, probe{Object: o}, v) })
		return err
	})
}
