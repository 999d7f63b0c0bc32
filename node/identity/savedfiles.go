package identity

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"

	"holdfast/internal/ident"
	"holdfast/internal/lazy"
	"holdfast/internal/system/atomicfile"
	"holdfast/internal/typed"
	"holdfast/internal/wire"
	"holdfast/node/nodeconfig"
)

// This file holds which files of a node's folder are saved with its keys.
//
// SPEC: A rebuild writes no other files than these, and none outside the node's folder.

// SavedFile is a file of a node's folder.
type SavedFile struct {
	Name string `cbor:"name"` // with slashes
	Data []byte `cbor:"data,omitempty"`
}

const (
	grantsFolder = "grants"
	mailFolder   = "guardian-mail"
)

// plainName has no path in it, and no temporary file has such a name.
var plainName = lazy.Regexp(`^[\pL\pN_][\pL\pN_ .+-]*$`)

// looseNames returns the saved files that lie beside node.toml.
func looseNames(c nodeconfig.Config) (names []string) {
	own := []string{nodeconfig.ConfigName, CertificateName, KeysName, SealedKeysName, ArrivalName, nodeconfig.VolumeName}
	for _, name := range append([]string{"allow.toml", c.Roster}, c.Notify.Files()...) {
		if isPlain(name) && !slices.Contains(own, name) && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}

func isPlain(name string) bool { return plainName().MatchString(name) && filepath.IsLocal(name) }

func isSavedName(name string, c nodeconfig.Config) bool {
	folder, file := path.Split(name)
	if folder == grantsFolder+"/" || folder == mailFolder+"/" {
		return isPlain(file)
	}
	return slices.Contains(looseNames(c), name)
}

// ReadSavedFiles reads those files of the node in dir that are saved with its keys.
func ReadSavedFiles(dir string, c nodeconfig.Config) (files []SavedFile, _ error) {
	names := append([]string{nodeconfig.ConfigName}, looseNames(c)...)
	for _, folder := range []string{grantsFolder, mailFolder} {
		entries, err := os.ReadDir(filepath.Join(dir, folder))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
		for _, e := range entries {
			if !e.IsDir() && isPlain(e.Name()) {
				names = append(names, folder+"/"+e.Name())
			}
		}
	}
	for _, name := range names {
		data, err := typed.ReadToCopy(filepath.Join(dir, name), SavedLimit)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return nil, err
		}
		files = append(files, SavedFile{name, data})
	}
	return files, nil
}

// SumOfSettings changes with the files that the operator decides, and not with the records that the node keeps.
func SumOfSettings(files []SavedFile) ident.CID {
	var all []byte
	for _, f := range files {
		if path.Dir(f.Name) != mailFolder {
			all = wire.AppendFrame(wire.AppendFrame(all, []byte(f.Name)), f.Data)
		}
	}
	return ident.SumRaw(all)
}

// configOf returns the configuration in saved files, and refuses a file that is never saved.
func configOf(files []SavedFile) (nodeconfig.Config, error) {
	if len(files) == 0 || files[0].Name != nodeconfig.ConfigName {
		return nodeconfig.Config{}, errors.New("node.toml is missing")
	}
	c, err := nodeconfig.Parse(files[0].Data)
	if err != nil {
		return c, err
	}
	for _, f := range files[1:] {
		if !isSavedName(f.Name, c) {
			return c, fmt.Errorf("%.80q is no file of a node", f.Name)
		}
	}
	return c, nil
}

func writeSavedFile(dir string, f SavedFile) error {
	file := filepath.Join(dir, f.Name)
	if err := atomicfile.MkdirOwned(filepath.Dir(file), 0o700); err != nil {
		return err
	}
	return atomicfile.WriteOwned(file, f.Data, 0o600)
}
