package backupdir

import (
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/gofrs/flock"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/store/seats"
)

const (
	maxMarker = 4 << 10
	copyLabel = "holdfast off-site copy "
)

// Machine tells the folders that this machine writes to from those that only lie on it. Any field may be empty.
type Machine struct {
	Network string // that takes the backup
	Home    string // HOLDFAST_HOME
	Node    string // the folder of this user's node
}

// Receives reports whether a folder is the store that takes the backup, or one of its volumes.
func (m Machine) Receives(dir string) bool {
	network := networkOf(storeAround(dir))
	return network != "" && network == m.Network
}

// Writes returns the kinds in which this machine writes to a folder. A volume in a store has none, since the store
// decides for all that it holds.
func (m Machine) Writes(dir string) (written Kind) {
	k := Of(dir)
	if k&store != 0 && m.hasStore(networkOf(dir)) {
		written |= store
	}
	if k&volume != 0 && storeAround(dir) == "" && m.hasVolume(dir) {
		written |= k & (volume | mainVolume)
	}
	if k&offsiteCopy != 0 && m.hasCopy(dir) {
		written |= offsiteCopy
	}
	if strings.HasPrefix(filepath.Base(dir), KeptPrefix) { // its service may run as another user
		written |= k & friendSpace
	}
	return written
}

// storeAround returns the store's folder that a folder is, or whose volume it is; "" if there is none.
func storeAround(dir string) string {
	for _, up := range []string{".", "..", "../.."} {
		if top := filepath.Join(dir, up); isStore(top) {
			return top
		}
	}
	return ""
}

func networkOf(dir string) string {
	if dir == "" {
		return ""
	}
	layout, err := seats.ReadFile(dir)
	if err != nil {
		return ""
	}
	return layout.Network()
}

func (m Machine) hasStore(network string) bool {
	return network != "" && m.Home != "" && network == networkOf(seats.HomeDir(m.Home))
}

// hasCopy looks for the record that is named by the ID in a copy's marker.
func (m Machine) hasCopy(dir string) bool {
	line, _, _ := strings.Cut(string(readMarker(dir, copyMarker)), "\n")
	id, isLabelled := strings.CutPrefix(strings.TrimSpace(line), copyLabel)
	if !isLabelled || m.Home == "" || id != filepath.Base(id) {
		return false
	}
	records := filepath.Join(m.Home, "offsite")
	return hasEntry(records, func(vault string) bool { return hasFile(filepath.Join(records, vault), id+".json") })
}

// hasVolume is true for the volumes of this user's node, and for those of any node that is running.
func (m Machine) hasVolume(dir string) bool {
	if node := nodeOf(dir); m.Node != "" && !node.IsZero() && node == nodeOf(filepath.Join(m.Node, volumeName)) {
		return true
	}
	if !hasFile(dir, indexName) {
		return false
	}
	index := flock.New(filepath.Join(dir, indexName), flock.SetFlag(os.O_RDONLY))
	defer index.Close()
	isFree, err := index.TryRLock()
	return err == nil && !isFree
}

// nodeOf returns the key in a volume's marker, or zero.
func nodeOf(dir string) ident.PublicKey {
	var marker struct {
		Node ident.PublicKey `cbor:"node"`
	}
	if wire.Decode(readMarker(dir, volumeMarker), &marker) != nil {
		return ident.PublicKey{}
	}
	return marker.Node
}

func readMarker(dir, name string) []byte {
	if !hasFile(dir, name) {
		return nil
	}
	file, err := os.Open(filepath.Join(dir, name))
	if err != nil {
		return nil
	}
	defer file.Close()
	content, _ := io.ReadAll(io.LimitReader(file, maxMarker)) // a part of a marker names nothing
	return content
}
