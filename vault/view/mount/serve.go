//go:build linux || darwin

package mount

import (
	"context"
	"fmt"
	"hash/maphash"
	"io"
	"log"
	"path/filepath"
	"runtime"
	"time"

	"github.com/hanwen/go-fuse/v2/fs"
	"github.com/hanwen/go-fuse/v2/fuse"

	"holdfast/internal/system/linkguard"
	"holdfast/vault/view/tree"
)

// lastUsers is how long programs that still use a detached mount are waited for.
const lastUsers = 500 * time.Millisecond

// Serve mounts t at dir until ctx ends or dir is unmounted. A mount that is in use then is detached:
// dir is free at once, and its last users get errors once t is closed.
func Serve(ctx context.Context, t *tree.Tree, dir string, o Options) error {
	dir, err := filepath.Abs(dir)
	if err == nil {
		err = CheckFolder(dir)
	}
	if err == nil {
		dir, err = linkguard.EvalSymlinks(dir) // fusermount unmounts no link
	}
	if err != nil {
		return err
	}
	v := &volume{t: t, seed: maphash.MakeSeed(), shared: o.AllowOther}
	server, err := fs.Mount(dir, &node{volume: v, entry: t.Root()}, fuseOptions(o))
	if err != nil {
		return fmt.Errorf("mount %s: %w: %w", dir, ErrUnavailable, err)
	}
	v.opensAlone.Store(runtime.GOOS == "linux" && server.KernelSettings().Flags&fuse.CAP_NO_OPEN_SUPPORT != 0)
	ended := make(chan struct{})
	go func() { server.Wait(); close(ended) }()
	o.Ready()
	select {
	case <-ended:
		return nil
	case <-ctx.Done():
	}
	// The library's Unmount fails while the mount is in use, and hangs while a container has a copy of it.
	err = detach(context.WithoutCancel(ctx), dir)
	select {
	case <-ended:
	case <-time.After(lastUsers):
		if err != nil && CheckFolder(dir) != nil {
			return fmt.Errorf("unmount %s: %w", dir, err)
		}
	}
	return nil
}

func fuseOptions(o Options) *fs.Options {
	flags := []string{"ro", "nosuid", "nodev"}
	if o.AllowOther {
		flags = append(flags, "default_permissions")
	}
	return &fs.Options{
		NullPermissions: true, RootStableAttr: &fs.StableAttr{Ino: 1},
		MountOptions: fuse.MountOptions{
			FsName: "holdfast", Name: "holdfast", Options: flags, AllowOther: o.AllowOther, EnableAcl: o.AllowOther,
			DirectMount: true, DisableSplice: true, Logger: log.New(io.Discard, "", 0),
			EnableSymlinkCaching: true, // otherwise each path through latest costs a request
		},
	}
}
