package doctor

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"

	"holdfast/bucket/accesskeys"
	"holdfast/internal/system/keyfile"
	"holdfast/internal/system/linkguard"
	"holdfast/vault/local"
)

// Exposure is a key file whose mode admits other users, or a folder in which they can replace one.
type Exposure struct {
	Path     string
	Mode     fs.FileMode
	Modeless bool // the disk has no modes, so chmod does not help
}

// Exposures checks the modes of a vault's keys and of holdfast's folders above them. It finds none on Windows.
func Exposures(h local.Home, name string) (found []Exposure, err error) {
	path := h.KeyFile(name)
	guard, mode, err := keyfile.Of(path)
	if err != nil || runtime.GOOS == "windows" {
		return nil, err
	}
	if guard != keyfile.Private {
		found = append(found, Exposure{path, mode, guard == keyfile.Modeless})
	}
	for _, path := range []string{h.AccessKeyFile(name), accesskeys.TokenFile(h.VaultDir(name)), h.GatewayFile(name)} {
		if guard, mode, err := keyfile.Of(path); err == nil && guard == keyfile.Exposed { // most machines have neither
			found = append(found, Exposure{Path: path, Mode: mode})
		}
	}
	for _, dir := range []string{h.VaultDir(name), filepath.Dir(h.VaultDir(name)), h.Dir} {
		info, err := os.Stat(dir)
		if err != nil {
			return found, err
		}
		if info.Mode()&0o022 != 0 && info.Mode()&fs.ModeSticky == 0 && guard != keyfile.Modeless {
			found = append(found, Exposure{Path: dir, Mode: info.Mode().Perm()})
		}
	}
	return found, nil
}

// TryCache creates a cache folder if it is missing, tries a write, and returns the size of its files.
// It fails if a folder in it cannot be read, as after a run under sudo.
func TryCache(dir string) (size int64, err error) {
	if err := linkguard.MkdirAll(dir, 0o700); err != nil {
		return 0, err
	}
	f, err := linkguard.CreateTemp(dir, ".doctor-*")
	if err != nil {
		return 0, err
	}
	_, err = f.Write(make([]byte, 4096))
	if err = errors.Join(err, f.Close(), linkguard.Remove(f.Name())); err != nil {
		return 0, err
	}
	err = filepath.WalkDir(dir+string(filepath.Separator), func(_ string, e fs.DirEntry, err error) error {
		if errors.Is(err, fs.ErrNotExist) { // another command is at work
			return nil
		}
		if err == nil && !e.IsDir() {
			if info, err := e.Info(); err == nil {
				size += info.Size()
			}
		}
		return err
	})
	return size, err
}
