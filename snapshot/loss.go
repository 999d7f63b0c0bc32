package snapshot

import (
	"holdfast/internal/ident"
	"holdfast/snapshot/loss"
)

// MaxLosses is how many sudden losses a snapshot names.
const MaxLosses = 8

// Loss is a sudden loss in a source.
type Loss struct {
	Before string      `cbor:"before"`         // the ID of the original of the last snapshot before it
	Path   []byte      `cbor:"path,omitempty"` // one of Paths; empty for all together
	Change loss.Change `cbor:"change"`
	// Emptied says that the path, or a disk below it, is in Snapshot.Emptied. The loss ends when the files return.
	Emptied bool `cbor:"emptied,omitempty"`
	// Disks says, with Emptied, that each emptied place was a disk: its files may only be away.
	Disks bool `cbor:"disks,omitempty"`
	// Beyond says, with Emptied, that the rest of the path has suddenly lost files too.
	Beyond bool `cbor:"beyond,omitempty"`
	// Back is when a backup found its files again, in milliseconds. It is set only in Snapshot.Returned and Regained.
	Back int64 `cbor:"back,omitempty"`
}

// Is reports whether two records are of the same loss.
func (l Loss) Is(other Loss) bool { return l.IsAt(other) && l.Change.Gone == other.Change.Gone }

// IsAt is Is whatever the figures, which each backup of an emptied path counts again.
func (l Loss) IsAt(other Loss) bool {
	return l.Before == other.Before && string(l.Path) == string(other.Path)
}

// LastLosses returns as many from the end of a list as a snapshot can name; nil for none.
func LastLosses(all []Loss) []Loss {
	if len(all) == 0 {
		return nil
	}
	return all[max(0, len(all)-MaxLosses):]
}

// Lasting returns the loss as an ordinary one, which no backup judges again.
func (l Loss) Lasting() Loss {
	return Loss{Before: l.Before, Path: l.Path, Change: l.Change, Back: l.Back}
}

// ID names the loss in an answer.
func (l Loss) ID() string { return l.Change.ID(l.Before + string(l.Path)) }

func (l Loss) invalid() bool {
	c := l.Change
	return len(l.Before) != 2*ident.HashSize || min(c.Before.Items, c.Before.Bytes, c.After.Items, c.After.Bytes, c.Gone, c.GoneBytes) < 0
}
