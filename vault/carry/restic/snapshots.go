package restic

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"holdfast/internal/typed"
	"holdfast/snapshot"
)

// ErrNoSnapshot says that the beginning of an ID fits no snapshot, or several.
var ErrNoSnapshot = errors.New("no single snapshot has this ID")

// ErrGrown says that restic has added a snapshot since they were listed.
var ErrGrown = errors.New("restic has added it during this run, and it is not imported")

// Snapshot is restic's description of a snapshot.
type Snapshot struct {
	ID  ID    `json:"-"`
	Err error `json:"-"` // why it cannot be read; then only ID is set

	Time               time.Time
	Tree               ID
	Paths, Tags        []string
	Hostname, Username string
	Original           string // the ID that it had before a change by restic, if any
}

// Snapshots returns those whose IDs begin with the prefixes, or all without any. The unreadable
// ones come first, then the oldest.
func (r *Repository) Snapshots(ctx context.Context, prefixes ...string) ([]Snapshot, error) {
	ids, err := r.list("snapshots")
	if err == nil && len(prefixes) > 0 {
		ids, err = choose(ids, prefixes)
	}
	if err != nil {
		return nil, fmt.Errorf("list restic's snapshots: %w", err)
	}
	all := make([]Snapshot, len(ids))
	for i, id := range ids {
		if ctx.Err() != nil {
			return nil, context.Cause(ctx)
		}
		if err := r.readDocument("snapshots", id, &all[i]); err != nil {
			all[i] = Snapshot{Err: err}
		}
		all[i].ID = id
	}
	slices.SortStableFunc(all, func(a, b Snapshot) int { return a.Time.Compare(b.Time) })
	return all, nil
}

// CheckNoneAdded returns ErrGrown if the repository now has a snapshot that is not among the listed ones.
func (r *Repository) CheckNoneAdded(listed []Snapshot) error {
	ids, err := r.list("snapshots")
	if err == nil && len(ids) == 0 {
		err = errors.New("there are none; is the disk still mounted?")
	}
	if err != nil {
		return fmt.Errorf("list restic's snapshots again: %w", err)
	}
	known := map[ID]bool{}
	for _, s := range listed {
		known[s.ID] = true
	}
	if i := slices.IndexFunc(ids, func(id ID) bool { return !known[id] }); i >= 0 {
		return fmt.Errorf("snapshot %s: %w", ids[i].Short(), ErrGrown)
	}
	return nil
}

func choose(ids []ID, prefixes []string) (chosen []ID, err error) {
	for _, prefix := range prefixes {
		fit := slices.DeleteFunc(slices.Clone(ids), func(id ID) bool { return !strings.HasPrefix(id.String(), strings.ToLower(prefix)) })
		if len(fit) != 1 {
			return nil, fmt.Errorf("%w: %q fits %d", ErrNoSnapshot, prefix, len(fit))
		}
		if !slices.Contains(chosen, fit[0]) {
			chosen = append(chosen, fit[0])
		}
	}
	return chosen, nil
}

// origin is the snapshot's name in snapshot.Carried.
func (s Snapshot) origin() string { return s.ID.String() }

// timeIsUnique is false for whole seconds, which `backup --time` may give to many snapshots.
func (s Snapshot) timeIsUnique() bool { return s.Time.Nanosecond() != 0 }

// source is equal for the snapshots of one job.
func (s Snapshot) source() string { return s.Hostname + "\x00" + strings.Join(s.Paths, "\x00") }

// describe keeps the paths as restic recorded them. They are absolute even where the tree begins at
// a working directory, and tell such jobs apart for keep rules.
func (s Snapshot) describe() snapshot.Snapshot {
	at := snapshot.TimeOf(s.Time)
	named, within := snapshot.Named(s.Paths)
	info := snapshot.Snapshot{
		Host: s.Hostname, User: s.Username, Tags: typed.Names(strings.Join(s.Tags, ",")), Time: at, End: at, Within: within,
		Carried: &snapshot.Carried{Why: snapshot.Imported, From: s.origin(), Time: at},
	}
	for _, p := range named {
		info.Paths = append(info.Paths, []byte(p))
	}
	return info
}
