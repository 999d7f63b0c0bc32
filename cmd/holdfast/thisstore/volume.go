package thisstore

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/prose"
	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/keyfile"
	"holdfast/offsite/destination"
	"holdfast/p2p/network/pass"
	"holdfast/recovery/keptkit"
	"holdfast/store/seats"
	"holdfast/vault/jobs"
	"holdfast/vault/local"
)

// This file holds what a gateway's start does about the volume that a container platform has given it.

// minioMark is the folder at the top of each of MinIO's drives.
const minioMark = ".minio.sys"

const hintMinIO = "nothing was changed; mount an empty volume instead, start MinIO beside it on another port, " +
	"copy each bucket with mc mirror or rclone sync, and then switch the applications; docs/guides/s3-clients.md has the steps"

// PrepareVolume refuses to make a store among MinIO's data, and makes the keys private again.
func (f Folders) PrepareVolume(a *cli.App) error {
	s, paths, err := f.read(a)
	if err != nil {
		return err
	}
	for _, path := range paths {
		if err := refuseMinIO(path); err != nil {
			return err
		}
	}
	if public := tightenKeys(local.Home{Dir: s.Home}, paths); len(public) > 0 {
		a.Warn("the mode of %s let every user read it, and is now private; if others use this machine, treat the keys as stolen", prose.Some(public))
	}
	return nil
}

// refuseMinIO looks at a new store's folder, and at the volume that it usually lies in. An empty gateway there would look like a total loss.
func refuseMinIO(path string) error {
	if _, err := seats.ReadFile(seats.Folder{Path: path}.Dir()); err == nil {
		return nil
	}
	for _, dir := range []string{path, filepath.Dir(path)} {
		if _, err := os.Lstat(filepath.Join(dir, minioMark)); err == nil {
			return exit.WithHint(fmt.Errorf("%s holds MinIO's data, which holdfast cannot read", dir), exit.Usage, hintMinIO)
		}
	}
	return nil
}

// tightenKeys undoes what Kubernetes does at each mount: it gives a group access to every file. It returns the keys that were public.
func tightenKeys(h local.Home, folders []string) (public []string) {
	names, _ := h.Names() // the start reports that
	for _, name := range names {
		public = slices.Concat(public, keyfile.Tighten(h.KeyFile(name), 0), keyfile.Tighten(h.AccessKeyFile(name), 0))
		keyfile.Tighten(filepath.Dir(h.VaultDir(name)), 0)
		keyfile.Tighten(h.VaultDir(name), 2)
	}
	keyfile.Tighten(keptkit.Dir(h), 1)
	keyfile.Tighten(destination.Dir(h), 2)
	keyfile.Tighten(filepath.Join(h.Dir, jobs.FileName), 0)
	keyfile.Tighten(filepath.Join(h.Dir, pass.Folder), 1)
	keyfile.Tighten(seats.HomeDir(h.Dir), 2)
	for _, path := range folders {
		keyfile.Tighten(seats.Folder{Path: path}.Dir(), 3) // as far as each seat's keys, and not its shards
	}
	return public
}

// ApplyForChurn makes the store, with seats that erase as fast as data is deleted, and marks it for EndsUploads.
func (f Folders) ApplyForChurn(ctx context.Context, a *cli.App) error {
	if _, err := f.Apply(ctx, a); err != nil {
		return err
	}
	s, err := Of(a)
	if err != nil {
		return err
	}
	if err := s.LiftDeletionBudget(); err != nil {
		return err
	}
	return atomicfile.WriteOwned(uploadsMark(s.Home), nil, 0o600)
}

// EndsUploads reports whether the store of a home was made with the promise to end abandoned uploads.
func EndsUploads(h local.Home) bool {
	_, err := os.Lstat(uploadsMark(h.Dir))
	return err == nil
}

func uploadsMark(home string) string { return filepath.Join(seats.HomeDir(home), "ends-uploads") }
