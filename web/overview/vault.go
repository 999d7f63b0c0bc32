package overview

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"holdfast/app/guardians"
	"holdfast/app/invite"
	"holdfast/bucket/tablestore"
	"holdfast/health"
	"holdfast/internal/system/linkguard"
	"holdfast/p2p/poll"
	"holdfast/placement/holdings"
	"holdfast/recovery/settings"
	"holdfast/snapshot"
	"holdfast/snapshot/restorer"
	"holdfast/vault"
	"holdfast/vault/buckets/bucketview"
	"holdfast/vault/catalog"
	"holdfast/vault/local"
	"holdfast/vault/restore"
	"holdfast/vault/status"
	"holdfast/vault/view/tree"
)

// Vault is a vault of this machine. Each method has a session of its own, so they may run at once.
type Vault struct {
	Home local.Home
	Name string
	News NewsReader // for Gather; may be nil
}

func (v Vault) synced(ctx context.Context, o local.Options) (*vault.Session, poll.Standing, error) {
	o.Serves, o.Recurs = true, true // leaves the local index to backups
	s, err := vault.Open(ctx, v.Home, v.Name, o)
	if err != nil {
		return nil, poll.Standing{}, err
	}
	standing, err := s.Replica.Sync(ctx)
	if err != nil {
		s.Close()
		return nil, standing, err
	}
	return s, standing, nil
}

// Machines returns the settings that the vault's machines have stored, for a take-over.
func (v Vault) Machines(ctx context.Context) ([]settings.Machine, error) {
	s, _, err := v.synced(ctx, local.Options{})
	if err != nil {
		return nil, err
	}
	defer s.Close()
	return settings.ReadToResume(ctx, s.Catalog, time.Time{})
}

// Loss is what would become of a vault without some operators.
type Loss struct {
	Fate              health.Fate
	Snapshots, Broken int
	Buckets           bool // objects of them would be lost
	Withstands        int
	Places            *status.Places // nil without a store
	Backups           bool           // would still be possible
	Copy              *holdings.Copy // the off-site copy that would be left if the nodes lost data; may be nil
}

// WhatIf weighs the loss of the operators with these keys.
func (v Vault) WhatIf(ctx context.Context, operators []string) (Loss, error) {
	s, standing, err := v.synced(ctx, local.Options{})
	if err != nil {
		return Loss{}, err
	}
	defer s.Close()
	var parties []status.Party
	for _, key := range operators {
		parties = append(parties, partyWith(key))
	}
	l, err := s.Inspector.WhatIf(ctx, parties)
	if err != nil {
		return Loss{}, err
	}
	best, helps := health.Fallback(health.CountCopies(s, &l.After), l)
	out := Loss{
		Fate: health.FateOf(l, l.After.Findings(standing)), Places: l.After.Places,
		Snapshots: l.Snapshots, Broken: len(l.Broken), Buckets: l.Buckets, Withstands: l.After.Withstands, Backups: l.After.AcceptsBackups(),
	}
	if helps {
		out.Copy = &best
	}
	return out, nil
}

// InviteGuardian invites a new guardian, who may be meant to replace some. An empty name is that of the first of
// those. If too few others could approve that, it returns the invitation together with a *guardians.TooFewError.
func (v Vault) InviteGuardian(ctx context.Context, name string, old []string) (i invite.Invitation, err error) {
	s, _, err := v.synced(ctx, local.Options{})
	if err != nil {
		return i, err
	}
	defer s.Close()
	m, obstacle := invite.Machine{Home: v.Home}, error(nil)
	if len(old) > 0 {
		name, obstacle = cmp.Or(name, old[0]), guardians.CanReplace(m, s.Replica.Charter(), old...)
	}
	if obstacle != nil && !errors.As(obstacle, new(*guardians.TooFewError)) {
		return i, obstacle
	}
	i, err = guardians.InviteSuccessor(ctx, m, s, name)
	return i, cmp.Or(err, obstacle)
}

// Tree lists the snapshots. The caller closes it. Failed reads reach the reader as errors.
func (v Vault) Tree(ctx context.Context) (*tree.Tree, error) {
	return tree.New(ctx, tree.Config{Warn: func(string) {}, Failed: func(error) {}, Connect: func(ctx context.Context) (tree.Vault, error) {
		s, _, err := v.synced(ctx, local.Options{Reads: true})
		if err != nil {
			return tree.Vault{}, err
		}
		return s.Serve(ctx, catalog.Filter{})
	}})
}

// Restoring says what Restore brings back, and where.
type Restoring struct {
	Snapshot, Path string
	Bucket         string // if set, it takes the place of Snapshot
	Target         string // must not exist yet
	Counters       *snapshot.Counters
	Failed         func(path string, err error)
	Warn           func(text string)
}

// Restore writes a path of a snapshot or bucket into a new folder, which only its owner can open.
func (v Vault) Restore(ctx context.Context, r Restoring) (restore.Verdict, error) {
	s, standing, err := v.synced(ctx, local.Options{Reads: true, Warn: r.Warn})
	if err != nil {
		return restore.Failed, err
	}
	defer s.Close()
	if err := s.Replica.CheckRead(); err != nil {
		return restore.Failed, err
	}
	if r.Bucket == "" {
		snap, err := s.Catalog.Resolve(ctx, r.Snapshot, catalog.Filter{Holds: r.Path})
		if err != nil {
			return restore.Failed, err
		}
		return r.run(ctx, restore.FromCatalog(s.Catalog), snap)
	}
	table, err := bucketview.OpenPath(ctx, s.Replica, standing, bucketview.Path{Bucket: r.Bucket, Name: r.Path}, tablestore.SelectNewest)
	if err != nil {
		return restore.Failed, err
	}
	defer table.Close()
	objects, snap, err := table.Tree(ctx, r.Bucket)
	if err != nil {
		return restore.Failed, err
	}
	defer objects.Close()
	return r.run(ctx, restore.FromData(objects.Lend(), s.Catalog), snap)
}

func (r Restoring) run(ctx context.Context, src restore.Source, snap catalog.Snapshot) (restore.Verdict, error) {
	if err := cmp.Or(linkguard.MkdirAll(filepath.Dir(r.Target), 0o700), linkguard.Mkdir(r.Target, 0o700)); err != nil {
		return restore.Failed, fmt.Errorf("make a new folder: %w", err)
	}
	run := restore.New(src, restore.Config{
		Options: restorer.Options{Target: r.Target, NoLink: true, Sync: true, Counters: r.Counters},
		Tell: func(e restore.Event) {
			if item, ok := e.(restore.Item); ok && item.Action == snapshot.Failed {
				r.Failed(item.Path, item.Err)
			}
		},
	})
	if err := run.Single(ctx, snap, r.Path, false); !run.Outcome().Decides(err) {
		return restore.Failed, err
	}
	return run.Outcome().Verdict(), nil
}
