package bucketvault

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"holdfast/bucket/tablestore"
	"holdfast/internal/ident"
	"holdfast/recovery/resume"
	"holdfast/vault"
	"holdfast/vault/backuprun"
	"holdfast/vault/object"
	"holdfast/vault/replica/history"
	"holdfast/vault/segments"
)

// longestTurn is how long another command of the profile is waited for, unless the context ends first.
const longestTurn = 30 * 24 * time.Hour

// freezeWait is how long a commit waits for a change of the vault's rules. It keeps other commands of the profile
// waiting meanwhile, and one of these may complete the change. Writes go on, and the commit is repeated.
const freezeWait = 15 * time.Second

// awaitTurn opens a session that has the writer's lock.
func (v *Vault) awaitTurn(ctx context.Context) (*vault.Session, error) {
	var waits int64
	defer func() { v.waiting.Add(-waits) }()
	o := v.cfg.Options
	o.FreezeWait = cmp.Or(o.FreezeWait, freezeWait)
	o.Adds, o.Wait, o.Waits = true, longestTurn, func() {
		waits++
		if v.waiting.Add(1); v.cfg.Options.Waits != nil {
			v.cfg.Options.Waits()
		}
	}
	return vault.Open(ctx, v.cfg.Home, v.cfg.Name, o)
}

// adding calls f with a session that has the writer's lock and has finished what an interrupted run left.
func (v *Vault) adding(ctx context.Context, f func(*vault.Session) error) error {
	s, err := v.awaitTurn(ctx)
	if err != nil {
		return err
	}
	defer s.Close() // it writes caches only
	if s.Replica.Device() != v.Device() {
		return fmt.Errorf("the profile %s is of another device now; start the gateway again", v.cfg.Name)
	}
	if _, err := s.Begin(ctx); err != nil {
		return err
	}
	return f(s)
}

// Commit implements tablestore.Ledger.
func (v *Vault) Commit(ctx context.Context, d tablestore.Draft) (c tablestore.Commit, err error) {
	wanted := backuprun.BucketCommit{After: d.After, Nonce: d.Nonce, Needs: d.Needs, Manifest: d.Manifest, Aside: d.Aside, Program: v.cfg.Program}
	for _, closed := range d.Closed {
		wanted.Closed = append(wanted.Closed, object.CommitSegment{CID: ident.SumDagCBOR(closed.Descriptor), Descriptor: closed.Descriptor, Nodes: closed.Nodes})
	}
	err = v.adding(ctx, func(s *vault.Session) error {
		wanted.Settings, _, _ = resume.Book{Home: v.cfg.Home, Vault: v.cfg.Name}.Travelling() // doctor names what cannot be read
		l, err := backuprun.CommitBuckets(ctx, s, wanted)
		if err != nil {
			return err
		}
		c = tablestore.Commit{Entry: l.CID, Lane: l.Entry.Lane, Height: l.Entry.Height, Time: l.Time}
		s.Replica.Flush() // readers find its body in the cache
		if made, err := segments.Of(s.Replica, []history.Link{l}); err == nil {
			v.Learn(made)
		}
		return nil
	})
	switch {
	case errors.Is(err, backuprun.ErrNotNewest):
		err = tablestore.ErrOvertaken
	case errors.Is(err, backuprun.ErrNeedsReleased):
		err = fmt.Errorf("%w (%w)", tablestore.ErrReleased, err)
	}
	if err != nil {
		return c, fmt.Errorf("commit the buckets: %w", err)
	}
	return c, nil
}

// Hold implements tablestore.Ledger. It adds nothing if the commit is held so already.
func (v *Vault) Hold(ctx context.Context, entry ident.CID, until time.Time, strict bool) error {
	return v.adding(ctx, func(s *vault.Session) error {
		_, err := s.Hold(ctx, []vault.Hold{{Snapshot: entry, Until: until, Strict: strict}})
		return err
	})
}
