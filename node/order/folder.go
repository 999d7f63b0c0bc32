package order

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"holdfast/internal/ident"
	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/linkguard"
	"holdfast/internal/typed"
)

const (
	folderName = "orders" // in a node's folder
	suffix     = ".order"
)

// Place puts an order's file into a node's folder, for good. It is on the disk when Place returns nil.
func Place(nodeDir string, file []byte) error {
	dir := filepath.Join(nodeDir, folderName)
	if err := linkguard.Mkdir(dir, 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	if err := atomicfile.SyncDir(nodeDir); err != nil {
		return err
	}
	return atomicfile.WriteOwned(filepath.Join(dir, ident.SumRaw(file).Hex()+suffix), file, 0o600)
}

// Copy gives a node the intact orders of another. Without them a remade seat would refuse the early releases of the past.
func Copy(fromNode, toNode string) (failed error) {
	_ = eachOrder(fromNode, func(file []byte, _ Order) { // other seats have the damaged ones too
		failed = errors.Join(failed, Place(toNode, file))
	})
	return failed
}

// eachOrder passes on the intact orders of a node, and returns what is wrong with the others.
func eachOrder(nodeDir string, take func(file []byte, o Order)) (damage error) {
	dir := filepath.Join(nodeDir, folderName)
	entries, err := os.ReadDir(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	for _, entry := range entries {
		if !strings.HasSuffix(entry.Name(), suffix) || strings.HasPrefix(entry.Name(), ".") {
			continue
		}
		path := filepath.Join(dir, entry.Name())
		var o Order
		file, err := typed.ReadFile(path, fileLimit)
		if err == nil {
			o, err = verify(file)
		}
		if err != nil {
			damage = errors.Join(damage, fmt.Errorf("read %s: %w", path, err))
			continue
		}
		take(file, o)
	}
	return damage
}
