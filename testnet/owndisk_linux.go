package testnet

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/moby/sys/mountinfo"
	"golang.org/x/sys/unix"
)

// The two requests of fsfreeze(8), which x/sys does not name.
const (
	fiFreeze = 0xc0045877
	fiThaw   = 0xc0045878
)

func run(name string, args ...string) error {
	if out, err := exec.Command(name, args...).CombinedOutput(); err != nil {
		return fmt.Errorf("%w: %s: %w: %s", ErrDisk, name, err, strings.TrimSpace(string(out)))
	}
	return nil
}

// makeImage makes a file with an empty file system; it takes no more room than what is
// written to it.
func makeImage(path string, size int64) error {
	if os.Geteuid() != 0 {
		return fmt.Errorf("%w: root is required", ErrDisk)
	}
	f, err := os.OpenFile(path, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	if err := errors.Join(f.Truncate(size), f.Close()); err != nil {
		return err
	}
	return run("mkfs.ext4", "-q", "-F", "-m", "0", "-i", "65536", "-J", "size=4", path)
}

func mountImage(image, at string) error {
	return run("mount", "-o", "loop,errors=remount-ro,noinit_itable", image, at)
}

func unmountImage(at string) error { return run("umount", at) }

// copyAll copies a file or a folder, with its holes and times.
func copyAll(from, to string) error { return run("cp", "-a", "--sparse=always", from, to) }

// deviceAt returns the name of the loop device that is mounted on a folder.
func deviceAt(folder string) (string, error) {
	folder, err := filepath.EvalSymlinks(folder)
	if err != nil {
		return "", err
	}
	found, err := mountinfo.GetMounts(mountinfo.PrefixFilter(folder))
	if err != nil {
		return "", err
	}
	for _, m := range found {
		if m.Mountpoint == folder && strings.HasPrefix(m.Source, "/dev/loop") {
			return filepath.Base(m.Source), nil
		}
	}
	return "", fmt.Errorf("%w: no disk is mounted on %s", ErrDisk, folder)
}

// trigger is the file by which the kernel takes a disk for damaged.
func trigger(mounted string) (string, error) {
	device, err := deviceAt(mounted)
	return filepath.Join("/sys/fs/ext4", device, "trigger_fs_error"), err
}

func canTurnReadOnly(mounted string) error {
	path, err := trigger(mounted)
	if err == nil {
		err = unix.Access(path, unix.W_OK)
	}
	if err != nil {
		return fmt.Errorf("%w: this kernel cannot simulate disk failures: %w", ErrDisk, err)
	}
	return nil
}

func turnReadOnly(mounted string) error {
	path, err := trigger(mounted)
	if err != nil {
		return err
	}
	return os.WriteFile(path, []byte("testnet\n"), 0)
}

// isReadOnly tries it out: a disk that has become read-only by an error is still mounted
// for writing.
func isReadOnly(mounted string) bool {
	f, err := os.CreateTemp(mounted, "try-")
	if err != nil {
		return errors.Is(err, unix.EROFS)
	}
	f.Close()
	os.Remove(f.Name())
	return false
}

// cram takes all bytes of a disk that are left.
func cram(path string) error {
	f, err := os.Create(path)
	if err != nil {
		return err
	}
	defer f.Close()
	end := int64(0)
	for size := int64(1 << 40); size >= 512; {
		err := unix.Fallocate(int(f.Fd()), 0, end, size)
		switch {
		case errors.Is(err, unix.EINTR):
		case err != nil:
			size /= 2
		default:
			end += size
		}
	}
	return nil
}

// flushDisk returns when all that was written to a disk is there.
func flushDisk(mounted string) error {
	f, err := os.Open(mounted)
	if err != nil {
		return err
	}
	defer f.Close()
	return unix.Syncfs(int(f.Fd()))
}

func freezeDisk(mounted string) error { return ask(mounted, fiFreeze) }

// thawDisk has a disk go on; one that was not held does so anyway.
func thawDisk(mounted string) error {
	if err := ask(mounted, fiThaw); !errors.Is(err, unix.EINVAL) {
		return err
	}
	return nil
}

func ask(mounted string, request uint) error {
	f, err := os.Open(mounted)
	if err != nil {
		return err
	}
	defer f.Close()
	return unix.IoctlSetInt(int(f.Fd()), request, 0)
}
