package pack

import (
	"strconv"

	"holdfast/internal/ident"
)

// Folder is a folder of a vault's ledger whose files may be packed. The zero value is invalid.
type Folder byte

// The folders, with their numbers in a pack.
const (
	Entry Folder = 1 + iota
	Request
	Release
)

// Folders returns all of them.
func Folders() []Folder { return []Folder{Entry, Request, Release} }

func (f Folder) valid() bool { return Entry <= f && f <= Release }

// String returns the folder's name on the disk.
func (f Folder) String() string {
	if !f.valid() {
		return "folder " + strconv.Itoa(int(f))
	}
	return [...]string{Entry: "entry", Request: "request", Release: "release"}[f]
}

// Name is that of a file in a pack. ID is a dag-cbor CID.
type Name struct {
	Folder Folder
	ID     ident.CID
}

// String returns the path that the file has outside a pack, below the vault's folder.
func (n Name) String() string { return n.Folder.String() + "/" + n.ID.Hex() }

// Dir is the folder of a vault's ledger that holds its packs. Their names are decimal numbers from 1 on.
const Dir = "pack"

// ParseNumber returns the number of the pack that a file name stands for; false if it is no pack's.
func ParseNumber(name string) (int64, bool) {
	n, err := strconv.ParseInt(name, 10, 64)
	return n, err == nil && n > 0 && strconv.FormatInt(n, 10) == name
}
