package restic

import (
	"context"
	"fmt"

	"holdfast/internal/remedy"
	"holdfast/snapshot"
	"holdfast/vault/carry"
	"holdfast/vault/catalog"
)

// This file holds the rule of which earlier imports count.

// findEarlier fills present and rewritten. Only what this machine has signed is present: a thief could claim any
// origin, and so keep the real snapshot out. One whose deletion is requested counts as deleted.
func (m *Import) findEarlier(ctx context.Context) error {
	m.present, m.rewritten = map[string]catalog.Snapshot{}, map[string]catalog.Snapshot{}
	if err := m.To.Replica.CheckRead(); err != nil {
		return err
	}
	all, err := m.To.Catalog.Snapshots(ctx, catalog.Filter{Brief: true})
	if err != nil || len(all) == 0 {
		return err
	}
	asked, _, err := carry.Deletions(ctx, m.To)
	if err != nil {
		if !m.DryRun {
			return err
		}
		m.To.Replica.Warn("imports whose deletion is requested may be listed as present: %v", err)
	}
	vouched := carry.Vouched(ctx, m.To, false)
	for _, s := range all {
		if s.Info.CarriedFrom() == "" {
			continue
		}
		if s.Rewrites() > 0 {
			m.rewritten[s.Original()] = s
		}
		before, seen := m.present[s.Original()]
		if vouched(s) && !s.SpeaksForAnother() && !asked[s.Link.CID].Defined() && (!seen || s.Rewrites() <= before.Rewrites()) {
			m.present[s.Original()] = s
		}
	}
	return nil
}

// versionsOf returns those among some imports that come from the same backup as s. After several changes
// Original may name another version; byTime then goes by source and time.
func (m *Import) versionsOf(s Snapshot, among map[string]catalog.Snapshot, byTime bool) (found []catalog.Snapshot) {
	source := snapshot.SourceID(m.To.Replica.Profile.Keys, s.Hostname, s.Paths)
	for origin, p := range among {
		if origin == s.origin() || origin == s.Original || byTime && p.Link.Entry.Source == source && p.When().Equal(s.Time) {
			found = append(found, p)
		}
	}
	return catalog.InOrder(found)
}

// judgeEarlier returns an outcome with an ID if an earlier import can still be restored. A rewritten one
// is not imported again while it is to stay: the files that it lacks may be secrets.
func (m *Import) judgeEarlier(ctx context.Context, s Snapshot, made catalog.Snapshot) (Outcome, error) {
	thin, lost, err := m.short.Of(ctx, made.Link)
	switch rewritten := made.Rewrites() > 0; {
	case rewritten && lost:
		s.Err = fmt.Errorf("data of its rewritten version %.8s is out of reach; forget that one to import all files again, and name %s", made.ID(), s.ID.Short())
	case rewritten && m.Named:
		s.Err = fmt.Errorf("the vault keeps only its rewritten version %.8s, which lacks files; to import them, forget that one and name %s again", made.ID(), s.ID.Short())
	case lost:
		m.To.Replica.Warn("restic's snapshot %s has to be imported again: data of its import %.8s is out of reach; if it stays so, forget that one afterwards", s.ID.Short(), made.ID())
	default:
		if rewritten {
			m.To.Replica.Warn("restic's snapshot %s is present as %.8s, without the files that %v took out", s.ID.Short(), made.ID(), remedy.Command{"rewrite"})
		}
		return Outcome{Snapshot: s, ID: made.ID(), Thin: thin}, err
	}
	return Outcome{Snapshot: s}, err
}

// checkRewritten keeps a new tag in restic, or a request that may be a thief's, from bringing back files
// that a rewrite took out.
func (m *Import) checkRewritten(s Snapshot) error {
	if versions := m.versionsOf(s, m.rewritten, s.Original != "" || s.timeIsUnique()); len(versions) > 0 && !m.Named {
		return fmt.Errorf("its rewritten version %.8s does not count: its deletion is requested, another machine has made it, or restic has changed the snapshot since; "+
			"name %s to import all files again", versions[len(versions)-1].ID(), s.ID.Short())
	}
	return nil
}
