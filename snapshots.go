package holdfast

import (
	"cmp"
	"context"
	"time"

	"holdfast/internal/errkind"
	"holdfast/snapshot/restorer"
	"holdfast/vault/catalog"
)

// Latest names the newest complete snapshot wherever a snapshot is named by a string. The other names are an ID and
// its first digits.
const Latest = catalog.Latest

// Filter chooses snapshots as the flags of holdfast snapshots do. The zero value chooses all backups.
type Filter struct {
	Devices, Hosts, Paths, Tags []string
	Objects                     bool // also list the snapshots that Put has made
}

// Snapshot describes one backup, or the calls of Put that shared a commit.
type Snapshot struct {
	ID     ID
	Time   time.Time
	Device string
	// Err says why this device cannot open the snapshot. If it is set, the fields below are empty.
	Err error

	Host    string
	Paths   []string
	Tags    []string
	Objects []ID
	Files   int64
	Bytes   int64
	Partial bool // it is a checkpoint, with the files that its backup had finished

	Flaws []Flaw // what is known against it, the gravest first
}

// Flaw is something that is known against a snapshot. If the snapshot is restored as Latest, a flaw in what is asked
// for gives ErrIncomplete.
type Flaw struct {
	// Kind is "loss" after a sudden loss, "missing_disk", or "torn_database". Later releases may add kinds.
	Kind string
	Path string // in the snapshot
	// Ended says that the loss was accepted, or that its data is back. Such a flaw gives no error.
	Ended bool
}

// Snapshots lists snapshots, oldest first.
func (v *Vault) Snapshots(ctx context.Context, f Filter) (all []Snapshot, err error) {
	err = v.use(ctx, toRead, func(ctx context.Context, s session) error {
		found, err := s.Catalog.Snapshots(ctx, catalog.Filter{Devices: f.Devices, Hosts: f.Hosts, Paths: f.Paths, Tags: f.Tags, Objects: f.Objects})
		if err != nil {
			return err
		}
		s.Catalog.Examiner().Mark(ctx, found)
		for _, snap := range found {
			all = append(all, describe(snap))
		}
		return nil
	})
	return all, err
}

func describe(snap catalog.Snapshot) Snapshot {
	info := snap.Info
	s := Snapshot{
		ID: ID{snap.Link.CID}, Time: snap.When(), Device: snap.Device, Err: errkind.Mark(snap.Closed),
		Host: info.Host, Tags: info.Tags, Files: info.Stats.Files, Bytes: info.Stats.Bytes, Partial: info.Partial,
	}
	for _, p := range info.Paths {
		s.Paths = append(s.Paths, string(p))
	}
	for _, f := range snap.Flaws("/", restorer.Options{}) {
		s.Flaws = append(s.Flaws, Flaw{Kind: string(f.Kind), Path: cmp.Or(f.Path, "/"), Ended: f.Loss.Ended})
	}
	for _, object := range info.Objects {
		s.Objects = append(s.Objects, ID{object})
	}
	if len(s.Objects) == 0 && info.Object.Defined() {
		s.Objects = []ID{{info.Object}}
	}
	return s
}

// resolve finds the snapshot from which a path is to be read.
func resolve(ctx context.Context, s session, ref, path string) (catalog.Snapshot, error) {
	if err := s.Replica.CheckRead(); err != nil {
		return catalog.Snapshot{}, err
	}
	return s.Catalog.Resolve(ctx, ref, catalog.Filter{Holds: cmp.Or(path, "/")})
}
