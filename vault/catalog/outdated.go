package catalog

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"holdfast/vault/snapshot"
)

// Data is one snapshot, opened for reading.
type Data interface {
	snapshot.Source
	Close()
}

// Outdated returns what one of Snapshots has, and newer ones in its folder show as deleted. It must
// not be restored: an old journal beside a newer database would roll that back. With an error there
// may be more. Nothing is read unless sources overlap.
func (h AllHosts) Outdated(ctx context.Context, snap Snapshot, read func(Snapshot) (Data, error)) (out snapshot.Outdated, first error) {
	i := slices.IndexFunc(h.newest, func(s Snapshot) bool { return s.Link.CID == snap.Link.CID })
	out = snapshot.Outdated{}
	compared := map[string]bool{} // a job with a dated path makes a source every night: its newest stands for all
	for k := len(h.newest) - 1; k > i; k-- {
		if h.folders[k] != h.folders[i] {
			continue
		}
		newer := h.newest[k]
		paths := newer.Info.Relisted(snap.Info)
		if len(paths) == 0 {
			continue
		}
		missing, _ := newer.Info.Missing()
		if scope := fmt.Sprint(paths, *newer.Info.Omitted, missing); !compared[scope] {
			compared[scope] = true
			first = cmp.Or(first, withData(snap, read, func(then snapshot.Opened) error {
				return withData(newer, read, func(now snapshot.Opened) error { return out.Add(ctx, then, now, paths) })
			}))
		}
	}
	return out, first
}

func withData(snap Snapshot, read func(Snapshot) (Data, error), do func(snapshot.Opened) error) error {
	data, err := read(snap)
	if err != nil {
		return err
	}
	defer data.Close()
	return do(snapshot.Opened{Snapshot: snap.Info, Source: data})
}
