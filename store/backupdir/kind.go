package backupdir

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"holdfast/store/seats"
)

// Kind is a set of the ways in which a folder holds backups. It is zero for an ordinary folder.
type Kind uint8

const (
	store      Kind = 1 << iota
	volume          // of a node
	mainVolume      // the volume that also has the node's ledgers
	offsiteCopy
	friendSpace
	unmarked // it has shards and no marker, as a download or a damaged copy

	// Inside is a folder in one of holdfast's own entries. All that it holds is holdfast's.
	Inside
)

const (
	volumeMarker = "holdfast-volume"
	copyMarker   = "holdfast-offsite"
	shardsName   = "shards"
	indexName    = "index.db"
	bookName     = "book.db"
	ledgerMark   = "ledger-made"
	volumeName   = "volume"
)

// ownersOf returns the kinds of folder in which an entry of that name is holdfast's.
func ownersOf(name string) Kind {
	const copies = offsiteCopy | friendSpace | unmarked
	switch name {
	case shardsName:
		return volume | copies
	case "ledger":
		return mainVolume | copies
	case "spare", "probe", "holdfast-parts":
		return copies
	case "ledger.moving", "part.moving": // of node move
		return volume | unmarked
	case "versions":
		return friendSpace
	case "tmp", "trash", "quarantine", "reserve":
		return volume
	case "logs", "scrub.json", ledgerMark:
		return mainVolume
	case seats.FileName, "keys", volumeName:
		return store
	}
	name = strings.TrimPrefix(name, ".") // a file has a dot in front while it is written
	begins := func(prefix string) bool { return strings.HasPrefix(name, prefix) }
	switch {
	case begins(volumeMarker), begins(indexName):
		return volume
	case begins(bookName), begins("audit.db"), begins("ledger.lost-"), begins("scrub.json."):
		return mainVolume
	case begins(copyMarker):
		return offsiteCopy
	case begins(KeptMarker):
		return friendSpace
	case begins("seat-"), begins("folder-"), begins(seats.FileName):
		return store
	}
	return 0
}

// Owns reports whether an entry of such a folder is holdfast's. Any other is an ordinary file.
func (k Kind) Owns(name string) bool { return k&(ownersOf(name)|Inside) != 0 }

// MayOwn reports whether an entry of that name is holdfast's in any kind of folder. It touches no disk.
func MayOwn(name string) bool { return ownersOf(name) != 0 }

// Of examines a folder. It goes by what the folder holds, so links and second mounts make no difference.
func Of(dir string) (k Kind) {
	if isStore(dir) {
		k |= store
	}
	if hasFile(dir, volumeMarker) {
		k |= volume
	}
	if hasFile(dir, copyMarker) {
		k |= offsiteCopy
	}
	if hasFile(dir, KeptMarker) {
		k |= friendSpace
	}
	if k == 0 && hasShards(dir) {
		k = unmarked
	}
	if k&(volume|unmarked) != 0 && hasLedgers(dir) {
		k |= volume | mainVolume
	}
	return k
}

// OfListed is Of for a folder whose entries are known. For most folders it touches no disk.
func OfListed(dir string, names []string) Kind {
	if !slices.ContainsFunc(names, MayOwn) {
		return 0
	}
	return Of(dir)
}

// IsInside reports whether an existing folder is one of holdfast's own entries, or lies in one.
func IsInside(dir string) bool {
	dir, err := filepath.Abs(dir)
	if err == nil {
		dir, err = filepath.EvalSymlinks(dir)
	}
	for ; err == nil && dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if name := filepath.Base(dir); MayOwn(name) && Of(filepath.Dir(dir)).Owns(name) {
			return true
		}
	}
	return false
}

// IsOfNode reports whether a folder is a node's, and the node needs the entry of a name to serve its volumes.
func IsOfNode(dir, name string) bool {
	isNeeded := slices.Contains([]string{"keys", "certificate", "node.toml", "run"}, name)
	return isNeeded && hasFile(dir, "node.toml") && hasFile(filepath.Join(dir, volumeName), volumeMarker)
}

// GoesByParent reports whether people know a folder of backups by the folder above it: the one that they gave to
// --store, or a node's.
func GoesByParent(dir string) bool {
	name := filepath.Base(dir)
	isNodesVolume := name == volumeName && hasFile(filepath.Dir(dir), "node.toml")
	return name == seats.Subfolder || isNodesVolume
}

// IsDedicated reports whether holdfast has made and named a folder, and it holds nothing but holdfast's entries.
// It touches no disk unless the name fits.
func IsDedicated(dir string) bool {
	if !MayBeDedicated(filepath.Base(dir)) {
		return false
	}
	k := Of(dir)
	entries, err := os.ReadDir(dir)
	return err == nil && k != 0 && !slices.ContainsFunc(entries, func(e os.DirEntry) bool { return !k.Owns(e.Name()) })
}

// MayBeDedicated reports whether holdfast gives its folders such a name.
func MayBeDedicated(name string) bool {
	return name == seats.Subfolder || strings.HasPrefix(name, KeptPrefix)
}

// hasFile is asked before any file is read, because a pipe would block.
func hasFile(dir, name string) bool {
	info, err := os.Lstat(filepath.Join(dir, name))
	return err == nil && info.Mode().IsRegular()
}

func hasLedgers(dir string) bool { return hasFile(dir, ledgerMark) || hasFile(dir, bookName) }

// isStore does not trust the name of the layout's file alone, which other programs use too.
func isStore(dir string) bool {
	if !hasFile(dir, seats.FileName) {
		return false
	}
	if filepath.Base(dir) == seats.Subfolder {
		return true
	}
	layout, err := seats.ReadFile(dir)
	return err == nil && slices.ContainsFunc(layout.Folders, func(f seats.Folder) bool { return hasFile(dir, filepath.Base(f.Mark())) })
}

// hasShards looks for a file shards/VV/VAULT/SS/SEGMENT.INDEX, in which VV and SS begin the digests after them.
func hasShards(dir string) bool {
	const digestLength = 64
	hasDigest := func(dir string, fits func(path string) bool) bool {
		return hasEntry(dir, func(short string) bool {
			return len(short) == 2 && hasEntry(filepath.Join(dir, short), func(name string) bool {
				digest, _, _ := strings.Cut(name, ".")
				return len(digest) == digestLength && strings.HasPrefix(digest, short) && fits(filepath.Join(dir, short, name))
			})
		})
	}
	return hasDigest(filepath.Join(dir, shardsName), func(vault string) bool {
		return hasDigest(vault, func(shard string) bool { return filepath.Ext(shard) != "" })
	})
}

// MayHideShards reports whether Of has to list a folder to recognize shards without a marker. It touches no disk.
func MayHideShards(dir string) bool {
	const levels = 4 // shards/VV/VAULT/SS
	for range levels {
		if filepath.Base(dir) == shardsName {
			return true
		}
		dir = filepath.Dir(dir)
	}
	return false
}

func hasEntry(dir string, fits func(name string) bool) bool {
	entries, _ := os.ReadDir(dir) // what cannot be listed is not emptied either: see MayHideShards
	return slices.ContainsFunc(entries, func(e os.DirEntry) bool { return fits(e.Name()) })
}
