// Package layout names the objects of an off-site copy. They are those of a volume, so a copy in a folder can
// be read like a node's disk. It does not know what the objects hold, and stands on store/disk.
package layout

import (
	"strconv"
	"strings"

	"holdfast/erasure/parity"
	"holdfast/internal/ident"
	"holdfast/store"
	"holdfast/store/disk"
)

const (
	// Marker is the file by which a folder is known wherever it is mounted. A bucket has none.
	Marker = "holdfast-offsite"
	// Probes is the folder of the small objects with which a bucket's locks were proved, and of the notes of
	// idle gateways and first uploads.
	Probes = "probe/"
	// Ledgers is the folder that has a folder for each vault of a copy.
	Ledgers = "ledger/"
	// SpareLedgers has the same folders, with the second copies.
	SpareLedgers = spares + Ledgers

	shards = "shards/"
	// spares is a volume of its own that has only ledger files, so every reader of volumes finds them.
	spares = "spare/"
)

// Kind is what an object holds.
type Kind uint8

// The kinds. All but Shard are files of the ledger.
const (
	Charter    Kind = iota + 1 // a signed charter
	Succession                 // the link that put a charter in force
	Entry                      // a link with its body and its certificate
	Request                    // the request of a release
	Release                    // a release certificate
	Undo                       // an undo certificate
	Shard                      // a shard file of a data row
)

// Object names one object of a vault's copy.
type Object struct {
	Kind   Kind
	ID     ident.CID // of the entry, request, release or segment; zero for a charter and its succession
	Number int       // of the charter, or the shard's index; otherwise 0
	Spare  bool      // it is the second copy of that ledger file, or the parity of that shard
}

// AsSpare returns the spare of an object.
func (o Object) AsSpare() Object {
	o.Spare = true
	return o
}

// Original returns the object that a spare stands for, and any other as it is.
func (o Object) Original() Object {
	o.Spare = false
	return o
}

// IsParity reports whether the object is the spare of a shard.
func (o Object) IsParity() bool { return o.Spare && o.Kind == Shard }

// FoldersOf returns the folders that hold a vault's objects.
func FoldersOf(vault ident.CID) []string {
	return []string{LedgerOf(vault), ShardsOf(vault), spares + LedgerOf(vault), parity.Folder + vault.Hex() + "/"}
}

// LedgerOf returns the folder of a vault's ledger files.
func LedgerOf(vault ident.CID) string { return Ledgers + vault.Hex() + "/" }

// ShardsOf returns the folder of a vault's shard files.
func ShardsOf(vault ident.CID) string { return shards + vault.Hex()[:2] + "/" + vault.Hex() + "/" }

// Name returns the object's name below the copy's address.
func (o Object) Name(vault ident.CID) string {
	switch {
	case o.IsParity():
		return parity.Name(vault, o.ID, o.Number)
	case o.Spare:
		return spares + o.Original().Name(vault)
	}
	switch o.Kind {
	case Charter:
		return LedgerOf(vault) + "charter/" + strconv.Itoa(o.Number)
	case Succession:
		return LedgerOf(vault) + "charter/" + strconv.Itoa(o.Number) + ".link"
	case Entry:
		return LedgerOf(vault) + "entry/" + o.ID.Hex()
	case Request:
		return LedgerOf(vault) + "request/" + o.ID.Hex()
	case Release:
		return LedgerOf(vault) + "release/" + o.ID.Hex()
	case Undo:
		return LedgerOf(vault) + "release/" + o.ID.Hex() + ".undo"
	}
	return ShardsOf(vault) + o.ID.Hex()[:2] + "/" + o.ID.Hex() + "." + strconv.Itoa(o.Number)
}

// Key returns the key of a Shard.
func (o Object) Key(vault ident.CID) store.Key {
	return store.Key{Vault: vault, Segment: o.ID, Index: o.Number}
}

// Parse reads what Name returns, and nothing else. So a name that it accepts is safe as a relative path.
func Parse(name string) (vault ident.CID, o Object, ok bool) {
	below, isSpare := strings.CutPrefix(name, spares)
	switch parts := strings.Split(below, "/"); {
	case len(parts) == 5 && parts[0]+"/" == shards:
		vault, o, ok = parseShard(parts[2], parts[4])
	case len(parts) == 4 && strings.HasPrefix(name, parity.Folder):
		vault, o, ok = parseShard(parts[1], strings.Replace(parts[3], "-", ".", 1))
	case len(parts) == 4 && parts[0]+"/" == Ledgers:
		if vault, ok = disk.ParseDigest(parts[1]); ok {
			o, ok = parseLedgerFile(parts[2], parts[3])
		}
	}
	if o.Spare = isSpare; !ok || o.Name(vault) != name {
		return ident.CID{}, Object{}, false
	}
	return vault, o, true
}

func parseShard(folder, file string) (vault ident.CID, o Object, ok bool) {
	if vault, ok = disk.ParseDigest(folder); !ok {
		return vault, o, false
	}
	k, ok := disk.ParseName(vault, file)
	return vault, Object{Kind: Shard, ID: k.Segment, Number: k.Index}, ok
}

func parseLedgerFile(folder, file string) (o Object, ok bool) {
	stem, suffix, _ := strings.Cut(file, ".")
	switch folder + "." + suffix {
	case "charter.":
		o.Kind = Charter
	case "charter.link":
		o.Kind = Succession
	case "entry.":
		o.Kind = Entry
	case "request.":
		o.Kind = Request
	case "release.":
		o.Kind = Release
	case "release.undo":
		o.Kind = Undo
	default:
		return o, false
	}
	if o.Kind == Charter || o.Kind == Succession {
		number, err := strconv.Atoi(stem)
		return Object{Kind: o.Kind, Number: number}, err == nil && number > 0
	}
	o.ID, ok = disk.ParseDigest(stem)
	return o, ok
}
