package move

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"holdfast/gateway/bucketcopy"
	"holdfast/vault"
)

// This file keeps closed what was closed after the time whose buckets are carried.

var (
	errForked = errors.New("the copy's history has forked, and only its main branch was read")
	errGaps   = errors.New("some of the copy's later uploads are damaged or incomplete")
)

// keepClosed warns and goes on if the later state cannot be read, since that may be why an earlier one is carried.
func (m *Move) keepClosed(ctx context.Context, s *source) error {
	isEarlier := m.WholeCopy != nil || !m.BucketsAt.IsZero()
	if !isEarlier || s.buckets.Empty() {
		return nil
	}
	closed, doubt := m.limitByNewest(ctx, s)
	if ctx.Err() != nil {
		return ctx.Err()
	}
	for _, b := range closed {
		if slices.Contains(m.Skip, b.Name) {
			continue
		}
		if text := b.RulesText(b.Name); text != "" {
			m.warnOnce(text)
		}
		if b.LimitsAccess() {
			m.warnOnce(fmt.Sprintf("bucket %s comes back less open than at that time, because this was closed or deleted later: %s; "+
				"if an intruder did that, set it again with your S3 client", b.Name, b.Parts()))
		}
	}
	if doubt != nil {
		m.warnOnce(fmt.Sprintf("what was closed after that time may be open in the new vault, and keys that were removed or revoked since may work; "+
			"check the policies and ACLs, and repeat those commands, before you serve it: %v", doubt))
	}
	return nil
}

// limitByNewest may return both: what it has closed, and why more may have been closed.
func (m *Move) limitByNewest(ctx context.Context, s *source) (_ []bucketcopy.ClosedBucket, doubt error) {
	newest, err := m.openNewest(ctx, s)
	if err != nil {
		return nil, fmt.Errorf("the newest state cannot be read: %w", err)
	}
	closed, err := s.buckets.KeepClosed(ctx, newest)
	if err != nil {
		newest.Close()
		return nil, err
	}
	return closed, newest.Doubt
}

func (m *Move) openNewest(ctx context.Context, s *source) (newest *bucketcopy.Newest, _ error) {
	if m.WholeCopy == nil {
		return bucketcopy.OpenNewest(ctx, s.Session, s.standing)
	}
	whole, err := m.WholeCopy(ctx)
	if err != nil {
		return nil, err
	}
	b, err := ReadBranches(ctx, whole, s.Replica.Profile.Charter)
	if err != nil {
		return nil, err
	}
	err = b.With(ctx, b.Fork.Chosen, s.Session, func(later *vault.Session) error {
		st, err := later.Replica.Sync(ctx)
		if err == nil {
			newest, err = bucketcopy.OpenNewest(ctx, later, st)
		}
		return err
	})
	if newest == nil {
		return nil, cmp.Or(whole.Failure(), err)
	}
	if whole.Unusable+len(whole.Unarrived)+len(whole.Orphans()) > 0 {
		newest.Doubt = errGaps
	}
	if len(b.Fork.All) > 1 {
		newest.Doubt = errForked
	}
	return newest, nil // the session that may have failed to close has written caches only
}

func (m *Move) warnOnce(text string) {
	if m.told[text] {
		return
	}
	if m.told == nil {
		m.told = map[string]bool{}
	}
	m.told[text] = true
	m.Options.WithDefaults().Warn(text)
}
