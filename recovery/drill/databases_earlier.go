package drill

import (
	"context"
	"errors"
	"slices"

	"holdfast/snapshot"
	"holdfast/snapshot/database"
	"holdfast/vault/catalog"
)

// DatabaseError says that a database has come back as it was stored, and is damaged. So the vault is not at fault.
type DatabaseError struct {
	Path  string
	Sound string // the ID of an earlier snapshot in which the database passes the check; empty if none was found

	of  catalog.Snapshot
	err error
}

func (e *DatabaseError) Error() string {
	if e.Sound == "" {
		return e.err.Error()
	}
	return e.err.Error() + "; it is sound in snapshot " + e.Sound[:8]
}

func (e *DatabaseError) Unwrap() error { return e.err }

// mostEarlier is how many earlier snapshots are tried for one database.
const mostEarlier = 10

// findSoundDatabases names an earlier snapshot for each of the first damaged databases.
func (r *reading) findSoundDatabases(ctx context.Context) {
	var damaged []*DatabaseError
	for _, f := range r.out.Failures {
		if e := (*DatabaseError)(nil); errors.As(f.Err, &e) && f.Bucket == "" && len(damaged) < mostDatabases {
			damaged = append(damaged, e)
		}
	}
	if len(damaged) == 0 {
		return
	}
	all, err := r.catalog.Snapshots(ctx, catalog.Filter{})
	if err != nil {
		return // the drill has failed already, and its hint names the file's history
	}
	for _, e := range damaged {
		e.Sound = r.newestSound(ctx, earlierThan(e.of, all), e.Path)
	}
}

// earlierThan returns the complete snapshots of the same source before one, newest first.
func earlierThan(snap catalog.Snapshot, all []catalog.Snapshot) []catalog.Snapshot {
	earlier := slices.DeleteFunc(slices.Clone(all), func(s catalog.Snapshot) bool {
		sameSource := s.Info.Host == snap.Info.Host && slices.Equal(catalog.Texts(s.Info.Paths), catalog.Texts(snap.Info.Paths))
		return !s.Open || s.Info.Partial || !sameSource || !s.Info.Started().Before(snap.Info.Started())
	})
	slices.SortFunc(earlier, func(a, b catalog.Snapshot) int { return b.Info.Started().Compare(a.Info.Started()) })
	return earlier
}

// newestSound takes damage to last. So it goes back in steps that double, and then halves the gap to the newest sound one.
func (r *reading) newestSound(ctx context.Context, earlier []catalog.Snapshot, path string) (id string) {
	damaged, sound := -1, len(earlier)
	for try := 0; try < mostEarlier && sound-damaged > 1 && ctx.Err() == nil; try++ {
		at := (damaged + sound) / 2
		if id == "" {
			at = min(2*damaged+2, sound-1)
		}
		switch exists, isSound := r.checkEarlier(ctx, earlier[at], path); {
		case isSound:
			sound, id = at, earlier[at].ID()
		case exists:
			damaged = at
		default: // it is from before the database was made
			sound = at
		}
	}
	return id
}

func (r *reading) checkEarlier(ctx context.Context, snap catalog.Snapshot, path string) (exists, sound bool) {
	v, err := r.open(ctx, source{Snapshot: snap})
	if err != nil {
		return true, false
	}
	defer v.Close()
	n, err := snapshot.Find(ctx, v, snap.Info.Root, path)
	if err != nil || !mayBeDatabase(n.Size) {
		return err != nil && !errors.Is(err, snapshot.ErrNotFound), false
	}
	err = r.checkCopy(ctx, func(to string) error { return fetchDatabase(ctx, v, path, to) })
	return true, err == nil || errors.Is(err, database.ErrDoubtful) && !n.Changed
}
