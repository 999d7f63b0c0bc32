package filesys

import (
	"io/fs"

	"holdfast/snapshot"
)

// Stamps are the times that show a change. The ctime is zero where the system has none.
type Stamps struct{ mtime, ctime snapshot.Time }

// MTime returns the time of the last change of content.
func (s Stamps) MTime() snapshot.Time { return s.mtime }

// CTime returns the time of the last change of status.
func (s Stamps) CTime() snapshot.Time { return s.ctime }

// StampsOfNode returns the stamps that a node records.
func StampsOfNode(n *snapshot.Node) Stamps { return Stamps{n.MTime, n.CTime} }

// StampsOf returns the stamps of a file on the disk.
func StampsOf(info fs.FileInfo) Stamps {
	n := snapshot.Node{MTime: snapshot.TimeOf(info.ModTime())}
	FillSystem(&n, info)
	return StampsOfNode(&n)
}

// SettledAt reports whether the stamps rule out a change at or after a time.
func (s Stamps) SettledAt(t snapshot.Time) bool {
	return s.mtime.Settled(snapshot.Span{From: t, To: t}) && s.ctime.Settled(snapshot.Span{From: t, To: t})
}

// Precede reports whether the stamps rule out a change since a reading of stampFloor.
func (s Stamps) Precede(on *FileSystem, floor snapshot.Time) bool {
	if isExact := on != nil && on.local && s.ctime[1] != 0; isExact {
		return s.ctime.Time().Before(floor.Time())
	}
	return s.SettledAt(floor)
}

// AreCoarse reports whether the stamps have only whole seconds, as on FAT and on some shares.
func (s Stamps) AreCoarse() bool { return s.mtime[1] == 0 && s.ctime[1] == 0 }
