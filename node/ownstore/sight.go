package ownstore

import (
	"context"
	"errors"
	"slices"
	"time"

	"holdfast/internal/bg"
	"holdfast/internal/system/stall"
	"holdfast/store/seats"
)

// This file holds how a command learns that it sees a folder which the service does not see. A service may lack a
// terminal's access to removable disks, or its mounts.

// noticeWithin is how long a service may take to notice a disk that has just been plugged in.
const noticeWithin = 5 * lookEvery

// reportSight keeps the note of the folders that this process cannot reach, until ctx ends.
func (s Store) reportSight(ctx context.Context) {
	defer s.noteUnseen(nil)
	for looks := true; looks; looks = nextLook(ctx) {
		if bg.DozeOf(ctx).IsAsleep() {
			continue
		}
		if l, err := s.Layout(); err == nil {
			s.noteUnseen(slices.DeleteFunc(slices.Clone(l.Folders), func(f seats.Folder) bool {
				err := checkFolderWithin(l, f, stall.Glance)
				return err == nil || errors.Is(err, stall.ErrHung) // that is no matter of access
			}))
		}
	}
}

func (s Store) noteUnseen(folders []seats.Folder) {
	var ids []string
	noted := seats.Unseen(s.Home)
	for _, f := range folders {
		if ids = append(ids, f.ID); !slices.Contains(noted, f.ID) {
			s.log().Warn("the service cannot reach a folder", "folder", f.Path)
		}
	}
	if !slices.Equal(ids, noted) {
		_ = seats.NoteUnseen(s.Home, ids) // without it, commands wait longer
	}
}

// hidden returns the folders that are there for this process, and that the service has last reported as out of reach.
func (s Store) hidden(l seats.Layout) (all []seats.Folder) {
	for _, id := range seats.Unseen(s.Home) {
		if f, known := l.Folder(id); known && CheckFolder(l, f) == nil {
			all = append(all, f)
		}
	}
	return all
}

// Hidden returns the folders that this process can reach and the service cannot. If there seem to be any, it gives the
// service time to notice them.
func (s Store) Hidden(ctx context.Context, l seats.Layout) (all []seats.Folder) {
	for end := time.Now().Add(noticeWithin); isHeld(s.file(serviceLock)); {
		if all = s.hidden(l); len(all) == 0 || time.Now().After(end) || !bg.Sleep(ctx, lookEvery/4) {
			return all
		}
	}
	return nil
}
