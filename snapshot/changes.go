package snapshot

// Change is how a node differs from the one at its path in an earlier tree.
type Change string

// A node of another type is new. A directory is modified if anything in or below it differs.
const (
	ChangeNew      Change = "new"
	ChangeModified Change = "modified"
	ChangeNone     Change = "unchanged"
)

// ChangeCounts counts the nodes of one type by their Change.
type ChangeCounts struct {
	New       int64 `cbor:"new"`
	Modified  int64 `cbor:"modified"`
	Unchanged int64 `cbor:"unchanged"`
}

// Changes compares a tree with the previous one of its source.
type Changes struct {
	Files ChangeCounts `cbor:"files"`
	Dirs  ChangeCounts `cbor:"dirs"`
}

func (c Changes) valid() bool {
	return min(c.Files.New, c.Files.Modified, c.Files.Unchanged, c.Dirs.New, c.Dirs.Modified, c.Dirs.Unchanged) >= 0
}
