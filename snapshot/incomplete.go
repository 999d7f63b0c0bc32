package snapshot

import (
	"errors"
	"fmt"
	"slices"
)

// CheckDelete returns why the snapshot must not be restored with restorer.Options.Delete: it lacks
// files that existed at the time of the backup, and the restore would remove them. It returns nil
// if deleting is safe.
func (s Snapshot) CheckDelete() error {
	switch {
	case s.Partial:
		return errors.New("it is partial, so files that were not backed up yet would be deleted")
	case s.EmptiedMore(), len(s.Emptied) > 0 && s.Omitted == nil: // otherwise Unseen names all such paths
		return fmt.Errorf("%q was empty during the backup, perhaps an unmounted disk, and would be emptied", s.Emptied[0])
	case s.Within:
		return errors.New("it was made from a list of files, and does not cover everything in their folders")
	case s.Omitted != nil && s.Omitted.IsIncomplete():
		return errors.New("the backup excluded more paths than it could record, so excluded files cannot be told from new ones")
	case s.Stats.Unread > int64(len(s.Unread)):
		return fmt.Errorf("the backup could not read %d files, and did not record all their names", s.Stats.Unread)
	}
	return nil
}

// Unseen returns the record of what the backup has left out, with the emptied paths added: their disks may have had
// any file. It is nil if the snapshot has no record.
func (s Snapshot) Unseen() *Omitted {
	if s.Omitted == nil || len(s.Emptied) == 0 {
		return s.Omitted
	}
	unseen := *s.Omitted
	unseen.Paths = slices.Concat(unseen.Paths, s.Emptied)
	return &unseen
}
