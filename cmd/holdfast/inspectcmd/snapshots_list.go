package inspectcmd

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/snaps"
	"holdfast/snapshot"
	"holdfast/vault/catalog"
)

// snapshotList is how `snapshots` shortens and arranges its list.
type snapshotList struct {
	latest        int
	last, compact bool
	groupBy       []string
}

func (l *snapshotList) add(fl *pflag.FlagSet) {
	fl.IntVar(&l.latest, "latest", 0, "only the newest N of each device, host and paths, or of each group")
	fl.BoolVar(&l.last, "last", false, "the same as --latest 1")
	fl.BoolVarP(&l.compact, "compact", "c", false, "leave out the paths")
	fl.StringSliceVarP(&l.groupBy, "group-by", "g", nil, "group by host, paths or tags, or by several: host,tags")
}

func (l *snapshotList) read() error {
	if l.latest < 0 {
		return exit.Usagef("--latest %d: give a positive number", l.latest)
	}
	if l.last && l.latest == 0 {
		l.latest = 1
	}
	for i, by := range l.groupBy {
		if l.groupBy[i] = strings.TrimSuffix(by, "s"); !slices.Contains([]string{"host", "path", "tag"}, l.groupBy[i]) {
			return exit.Usagef("--group-by %q: use host, paths or tags", by)
		}
	}
	return nil
}

// listKey is what the snapshots of a group have in common, in restic's form.
type listKey struct {
	Host  string   `json:"hostname"`
	Paths []string `json:"paths"` // that were backed up
	Tags  []string `json:"tags"`
}

func listKeyOf(s catalog.Snapshot, by []string) (k listKey) {
	if slices.Contains(by, "host") {
		k.Host = s.Info.Host
	}
	if slices.Contains(by, "path") {
		k.Paths = slices.Sorted(slices.Values(s.Names()))
	}
	if slices.Contains(by, "tag") {
		k.Tags = slices.Sorted(slices.Values(s.Info.Tags))
	}
	return k
}

// folded returns the key as it is compared.
func (k listKey) folded() listKey {
	k.Paths = snapshot.FoldPaths(k.Paths)
	return k
}

// newest applies --latest. No device's snapshots hide another's, and no checkpoint hides a complete snapshot.
func (l *snapshotList) newest(all []catalog.Snapshot) (out []catalog.Snapshot) {
	if l.latest == 0 {
		return all
	}
	by, seen := l.groupBy, map[string]int{}
	if len(by) == 0 {
		by = []string{"host", "path"}
	}
	for _, s := range slices.Backward(catalog.Preferred(all)) {
		key := fmt.Sprintf("%s %q", s.Maker(), listKeyOf(s, by).folded())
		if seen[key] < l.latest {
			out = append(out, s)
		}
		if !s.Info.Partial {
			seen[key]++
		}
	}
	slices.Reverse(out)
	return out
}

func (l *snapshotList) groups(all []catalog.Snapshot) (out [][]catalog.Snapshot) {
	place := map[string]int{}
	for _, s := range all {
		key := fmt.Sprintf("%q", listKeyOf(s, l.groupBy).folded())
		if _, ok := place[key]; !ok {
			place[key], out = len(out), append(out, nil)
		}
		out[place[key]] = append(out[place[key]], s)
	}
	return out
}

func printSnapshotList(a *cli.App, all []catalog.Snapshot, l snapshotList) {
	if a.IsResticJSON() {
		l.emitRestic(a, all)
		return
	}
	for _, group := range l.groups(all) {
		key, grouped := listKeyOf(group[0], l.groupBy), len(l.groupBy) > 0
		if grouped {
			a.Annotatef("group: %s\n", strings.TrimSpace(strings.Join(slices.Concat([]string{key.Host}, key.Paths, key.Tags), " ")))
		}
		for _, s := range group {
			a.ReportFunc(func() cli.Message {
				if grouped {
					return groupedSnapshotMessage{snaps.MessageOf(s), key}
				}
				return snaps.MessageOf(s)
			}, func() {
				if l.compact {
					s.Info.Paths = nil
				}
				snaps.PrintSnapshot(a, s)
			})
		}
	}
}

// groupedSnapshotMessage is printed by snapshots --group-by for each snapshot.
type groupedSnapshotMessage struct {
	snaps.Message
	GroupKey listKey `json:"group_key"` // what the snapshots of its group have in common
}

// resticGroup is an element of the array that snapshots --group-by prints with --compat restic.
type resticGroup struct {
	GroupKey  listKey         `json:"group_key"`
	Snapshots []snaps.Element `json:"snapshots"`
}

// emitRestic prints one array of snapshots, or of groups.
func (l *snapshotList) emitRestic(a *cli.App, all []catalog.Snapshot) {
	groups := []resticGroup{}
	for _, group := range l.groups(all) {
		var items []snaps.Element
		for _, s := range group {
			items = append(items, snaps.ElementOf(s))
		}
		if len(l.groupBy) == 0 {
			a.EmitDocument(items)
			return
		}
		groups = append(groups, resticGroup{listKeyOf(group[0], l.groupBy), items})
	}
	a.EmitDocument(groups)
}

// listedSnapshots returns the snapshots that refs name, or all that match the filter. restic has no
// checkpoints, so its wrappers would take one for a finished backup: they see only those that they name.
func listedSnapshots(ctx context.Context, a *cli.App, cat *catalog.Catalog, refs []string, f catalog.Filter) ([]catalog.Snapshot, error) {
	named := map[string]bool{}
	for _, ref := range refs {
		s, err := cat.Resolve(ctx, ref, f)
		if err != nil {
			return nil, err
		}
		named[s.ID()] = true
	}
	all, err := cat.Snapshots(ctx, f)
	return slices.DeleteFunc(all, func(s catalog.Snapshot) bool {
		if named[s.ID()] {
			return false
		}
		isHiddenCheckpoint := s.Info.Partial && a.IsResticJSON()
		return len(refs) > 0 || isHiddenCheckpoint
	}), err
}
