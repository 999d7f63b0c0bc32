package move

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"holdfast/offsite"
	"holdfast/offsite/remote"
	"holdfast/recovery/resume"
	"holdfast/recovery/settings"
	"holdfast/snapshot"
	"holdfast/vault/catalog"
	"holdfast/vault/handover"
)

// noteSettings hands the last backups on to the new vault. It also keeps what the old vault's machines did, if this
// machine is none of them. The new vault lacks the settings that bucket commits and deleted snapshots have carried.
func (m *Move) noteSettings(ctx context.Context, from *source) error {
	if m.Stage == Moved {
		return nil
	}
	found, err := settings.ReadToResume(ctx, from.Catalog, time.Time{})
	switch {
	case err != nil && from.Replica.Rights().CanAppend():
		from.Replica.Warn("a first backup with other paths may not notice a sudden loss: %v", err)
		return ctx.Err()
	case err != nil:
	case from.Replica.Rights().CanAppend(): // the other machines go on with their own backups
		host, _ := os.Hostname() // without it the device decides alone
		found = slices.DeleteFunc(found, func(one settings.Machine) bool { return one.Device != from.Replica.Device() && one.Host != host })
	case len(found) > 0 && !m.noted: // setup may have gone on with them since
		err = resume.Book{Home: m.Home, Vault: m.Name}.Remember(m.withOwnCopy(found))
	}
	if err == nil {
		m.noted = true
		err = handover.Save(m.Home.VaultDir(m.Target()), from.withParts(ctx, resume.LastBackups(found)), from.Replica.Options.Now())
	}
	if err != nil {
		return fmt.Errorf("note the settings of the old vault's machines: %w", err)
	}
	return nil
}

// withParts describes the last backups in detail where the first ones in the new vault precede their copies.
func (s *source) withParts(ctx context.Context, all []handover.Backup) []handover.Backup {
	for i, b := range all {
		at := slices.IndexFunc(s.last, func(snap catalog.Snapshot) bool { return snap.Original() == b.Original })
		if !s.Stopped || at < 0 {
			continue
		}
		var err error
		if all[i].Parts, err = s.partsOf(ctx, s.last[at]); err != nil && ctx.Err() == nil {
			s.Replica.Warn("the first backup is compared only with the size of snapshot %.8s: %v", s.last[at].ID(), err)
		}
	}
	return all
}

func (s *source) partsOf(ctx context.Context, snap catalog.Snapshot) (parts []handover.Part, _ error) {
	paths := snap.Info.Paths
	if snap.Info.Within || len(paths) > handover.MostParts {
		paths = [][]byte{nil}
	}
	counters, folders := make([]handover.Counter, len(paths)), make([]string, len(paths))
	for i, path := range paths {
		folders[i] = strings.TrimSuffix(snapshot.PathIn(string(path)), "/") + "/"
	}
	err := eachFile(ctx, s.Session, snap, func(file string, n *snapshot.Node) {
		innermost := -1
		for i, folder := range folders {
			isDeeper := innermost < 0 || len(folder) > len(folders[innermost])
			if isDeeper && strings.HasPrefix(file+"/", folder) {
				innermost = i
			}
		}
		if innermost >= 0 {
			counters[innermost].Add(file, n.Size)
		}
	})
	if err != nil {
		return nil, err
	}
	for i, path := range paths {
		parts = append(parts, counters[i].Part(path))
	}
	return parts, nil
}

// withOwnCopy gives the last active machine the copy that is read, unless a machine names it. Settings travel with
// backups, so they lack a copy that was added after the last one.
func (m *Move) withOwnCopy(found []settings.Machine) []settings.Machine {
	if m.Copy == nil {
		return found
	}
	own := settings.Copy{Address: m.CopyAt.String(), Locked: !m.CopyAt.IsFolder()}
	switch {
	case m.CopyAt.IsFriend():
		own.ID = offsite.IDOf(m.CopyAt)
	case m.CopyAt.IsFolder():
		own.ID = offsite.IDIn(m.CopyAt)
		if own.ID == "" { // a download or a friend's disk takes no uploads
			return found
		}
	}
	isOwn := func(c settings.Copy) bool {
		at, err := remote.ParseAddress(c.Address)
		hasID := own.ID != "" && c.ID == own.ID
		isThere := err == nil && at.SamePlace(m.CopyAt)
		return hasID || isThere
	}
	if !slices.ContainsFunc(found, func(one settings.Machine) bool { return slices.ContainsFunc(one.Copies, isOwn) }) {
		found[0].Copies = append(slices.Clone(found[0].Copies), own)
	}
	return found
}
