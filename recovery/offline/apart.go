package offline

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"holdfast/recovery/disks"
	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/vault/catalog"
)

// ErrOnDisks is the refusal of a recovery that could write to a volume.
var ErrOnDisks = errors.New("nothing is written to the disks that are read")

// Apart keeps a recovery from writing to the volumes that it reads. Check comes before anything is written,
// and again for copies of the disks. CheckHosts, CheckSnapshot or CheckTree follows when the vault is open.
type Apart struct {
	target  string
	leading map[string]string // names in the target -> the volume that each leads to
}

// Check returns ErrOnDisks if the target or another path is inside a volume. Empty paths do not count.
// It notes which names in the target lead to a volume.
func (a *Apart) Check(set *disks.Set, target string, others ...string) error {
	for _, p := range slices.Concat(others, []string{target}) {
		if v := set.Holds(p); p != "" && v != nil {
			return fmt.Errorf("%s is inside the volume %s, and %w", p, v.Dir, ErrOnDisks)
		}
	}
	if a.target = target; a.leading == nil {
		a.leading = map[string]string{}
	}
	entries, _ := os.ReadDir(target) // it need not exist
	for _, e := range entries {
		if e.Type().IsRegular() {
			continue
		}
		p := filepath.Join(target, e.Name())
		if v := cmp.Or(set.Below(p), set.Holds(p)); v != nil {
			a.leading[e.Name()] = v.Dir
		}
	}
	return nil
}

// CheckHosts returns ErrOnDisks if a restore of all hosts would write one of the noted names.
func (a *Apart) CheckHosts(ctx context.Context, v *Vault) error {
	return a.checkNames(func(name string) bool {
		choice, _ := v.Newest(ctx) // the restore reports what is wrong
		return slices.ContainsFunc(choice.Folders(), func(folder string) bool { return strings.EqualFold(folder, name) })
	})
}

// CheckSnapshot returns ErrOnDisks if a restore of a folder of a snapshot would write one of the noted names.
func (a *Apart) CheckSnapshot(ctx context.Context, v *Vault, snap catalog.Snapshot, sub string) error {
	return a.checkNames(func(name string) bool {
		data := v.Read(nil)
		defer data.Close()
		folder, _ := snap.Info.Spell(ctx, data, sub) // as the restore does, which also reports the error
		_, err := snapshot.Find(ctx, data, snap.Info.Root, path.Join(folder, name))
		return err == nil
	})
}

// CheckTree returns ErrOnDisks if a restore of a whole tree would write one of the noted names.
func (a *Apart) CheckTree(ctx context.Context, src snapshot.Source, root seal.ChunkID) error {
	return a.checkNames(func(name string) bool {
		_, err := snapshot.Find(ctx, src, root, "/"+name)
		return err == nil
	})
}

func (a *Apart) checkNames(writes func(name string) bool) error {
	for _, name := range slices.Sorted(maps.Keys(a.leading)) {
		if writes(name) {
			return fmt.Errorf("%s contains the volume %s below %s, which would be restored, and %w", a.target, a.leading[name], name, ErrOnDisks)
		}
	}
	return nil
}
