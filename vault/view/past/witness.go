package past

import (
	"slices"

	"holdfast/snapshot"
	"holdfast/vault/catalog"
)

// witness is a snapshot with what it takes to tell a deleted path from one that its backup has left out.
type witness struct {
	snap    *catalog.Snapshot
	scope   snapshot.Scope
	missing []string // unread or emptied
	isSure  bool     // it records all that it lacks
}

func witnessOf(s *catalog.Snapshot) *witness {
	missing, more := s.Info.Missing()
	isWhole := !s.Info.Partial && !s.Info.Within
	return &witness{snap: s, scope: s.Info.Scope(), missing: missing, isSure: isWhole && !more}
}

// showsDeletion reports whether a path that the snapshot lacks did not exist.
func (w *witness) showsDeletion(path string) bool {
	isMissing := slices.ContainsFunc(w.missing, func(p string) bool { return within(path, p) })
	return w.isSure && !isMissing && w.scope.Covers(path)
}

// withEmptied returns the witness for a person who looks for what has gone. To him a folder that was found empty has
// lost its files, although only its disk may be missing.
func (w *witness) withEmptied() *witness {
	info := w.snap.Info
	info.Emptied = nil
	missing, more := info.Missing()
	w.missing, w.isSure = missing, !more && !info.Within
	return w
}
