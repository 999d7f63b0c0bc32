package doctor

import (
	"context"
	"errors"
	"path"
	"slices"

	"holdfast/internal/system/subpath"
	"holdfast/recovery/keptkit"
	"holdfast/snapshot"
	"holdfast/vault/catalog"
)

// StoredKit is a file of a vault's kit that lies in the vault's own snapshots.
type StoredKit struct {
	Path      string   // in the snapshots
	Snapshots []string // their IDs, oldest first
}

// StoredKitSearch looks for a vault's kit in its snapshots, at the paths where this machine has or had a kit.
type StoredKitSearch struct {
	Catalog *catalog.Catalog
	Kit     *keptkit.Matcher
	Paths   []string // absolute

	spelled map[string][]string // Paths as a backup of a source would store them, by that source
}

// mostSources is up to how many paths of a snapshot are examined for links that lead to a kit.
const mostSources = 100

// Run returns what it has found. With an error, some snapshots could not be read.
func (s *StoredKitSearch) Run(ctx context.Context) (found []StoredKit, failed error) {
	all, err := s.Catalog.Snapshots(ctx, catalog.Filter{})
	if err != nil {
		return nil, err
	}
	for _, snap := range catalog.InOrder(all) {
		paths, err := s.kitsIn(ctx, snap)
		if err != nil {
			failed = err
		}
		for _, at := range paths {
			i := slices.IndexFunc(found, func(k StoredKit) bool { return k.Path == at })
			if i < 0 {
				i, found = len(found), append(found, StoredKit{Path: at})
			}
			found[i].Snapshots = append(found[i].Snapshots, snap.ID())
		}
	}
	return found, failed
}

// kitsIn opens a snapshot only if its backup has set out to store one of the paths.
func (s *StoredKitSearch) kitsIn(ctx context.Context, snap catalog.Snapshot) (paths []string, _ error) {
	if !snap.Open {
		return nil, nil
	}
	scope := snap.Info.Scope()
	wanted := slices.DeleteFunc(s.pathsIn(snap), func(at string) bool { return !scope.Covers(at) })
	if len(wanted) == 0 {
		return nil, nil
	}
	view, err := s.Catalog.Read(ctx, snap, nil)
	if err != nil {
		return nil, err
	}
	defer view.Close()
	for _, at := range wanted {
		var content limitedBuffer
		err := snapshot.Dump(ctx, view, snap.Info.Root, at, &content)
		switch {
		case errors.Is(err, snapshot.ErrNotFound), errors.Is(err, snapshot.ErrNotFile), errors.Is(err, errTooLarge):
		case err != nil:
			return paths, err
		case s.Kit.HasKit(path.Base(at), content.data):
			paths = append(paths, at)
		}
	}
	return paths, nil
}

// pathsIn returns where a snapshot would have the paths. Its sources may lead to them through links.
func (s *StoredKitSearch) pathsIn(snap catalog.Snapshot) (paths []string) {
	for _, file := range s.Paths {
		paths = append(paths, snapshot.PathIn(file))
	}
	if len(snap.Info.Paths) <= mostSources {
		for _, source := range catalog.Texts(snap.Info.Paths) {
			paths = append(paths, s.spelledIn(source)...)
		}
	}
	slices.Sort(paths)
	return slices.Compact(paths)
}

func (s *StoredKitSearch) spelledIn(source string) []string {
	paths, known := s.spelled[source]
	if known {
		return paths
	}
	for _, file := range s.Paths {
		if spelled, inside := subpath.Within(source, file); inside {
			paths = append(paths, snapshot.PathIn(spelled))
		}
	}
	if s.spelled == nil {
		s.spelled = map[string][]string{}
	}
	s.spelled[source] = paths
	return paths
}

var errTooLarge = errors.New("the file is larger than any kit")

type limitedBuffer struct{ data []byte }

// Write implements io.Writer.
func (b *limitedBuffer) Write(p []byte) (int, error) {
	if len(b.data)+len(p) > mostKitSize {
		return 0, errTooLarge
	}
	b.data = append(b.data, p...)
	return len(p), nil
}
