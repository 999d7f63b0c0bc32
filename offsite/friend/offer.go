package friend

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"holdfast/internal/system/mounts"
	"holdfast/offsite/friend/keptstore"
	"holdfast/offsite/layout"
	"holdfast/p2p/friendrpc"
)

// The refusals of a folder.
var (
	ErrUnmounted = errors.New("no disk seems to be mounted there")
	ErrTaken     = errors.New("it has another kept copy")
	ErrNotMoved  = errors.New("the copy is still in its old folder")
)

// Offer makes a space. A kept copy that is already in its folder stays, as when this machine was installed anew.
func (h Home) Offer(dir, name string, offer int64) (Space, error) {
	made := Space{ID: friendrpc.NewSpaceID(), Name: name, Dir: dir, Offer: offer, Made: h.now().Round(0)}
	if id, err := friendrpc.ParseSpaceID(keptstore.IDIn(made.Folder())); err == nil {
		made.ID = id
	}
	err := h.Change(func(s *Settings) error {
		if slices.ContainsFunc(s.Kept(), func(other Space) bool { return other.ID == made.ID || other.IsCalled(name) }) {
			return fmt.Errorf("%s: %w", made.Folder(), ErrTaken)
		}
		s.Spaces = append(slices.DeleteFunc(s.Spaces, func(ended Space) bool { return ended.ID == made.ID }), made)
		s.Offered++
		return h.create(made)
	})
	return made, err
}

func (h Home) create(s Space) error {
	if point := mounts.Missing(withoutLinks(s.Folder())); point != "" {
		return fmt.Errorf("%s: %w", point, ErrUnmounted)
	}
	c, err := h.NewClock()
	if err != nil {
		return err
	}
	if err := s.store(c).Create(); err != nil {
		return err
	}
	return c.Remember()
}

// withoutLinks resolves as much of an absolute path as exists.
func withoutLinks(path string) string {
	if plain, err := filepath.EvalSymlinks(path); err == nil {
		return plain
	}
	if path == filepath.Dir(path) {
		return path
	}
	return filepath.Join(withoutLinks(filepath.Dir(path)), filepath.Base(path))
}

// ErrNameTaken is the refusal of a new name.
var ErrNameTaken = errors.New("another kept copy has that name")

// Rename changes the Label of a space.
func (h Home) Rename(id friendrpc.SpaceID, name string) error {
	return h.Change(func(s *Settings) error {
		found, err := s.find(id)
		if err != nil {
			return err
		}
		if slices.ContainsFunc(s.Kept(), func(other Space) bool { return other.ID != id && other.IsCalled(name) }) {
			return ErrNameTaken
		}
		found.Renamed = name
		return nil
	})
}

// SetOffer changes the size of a space. A smaller one deletes nothing.
func (h Home) SetOffer(id friendrpc.SpaceID, offer int64) error {
	return h.ChangeSpace(id, func(s *Space) error {
		if offer > s.Offer {
			s.Refused = time.Time{}
		}
		s.Offer = offer
		return nil
	})
}

// Move has a space use its folder in another one. If the copy is not there, mayBeginEmpty decides.
//
// SPEC: A space begins empty only at the friend's command.
func (h Home) Move(old Space, dir string, mayBeginEmpty func() error) error {
	moved := old
	moved.Dir = dir
	_, noLedger := os.Stat(filepath.Join(moved.Folder(), layout.Ledgers))
	switch id := keptstore.IDIn(moved.Folder()); {
	case id == old.ID.String():
	case isID(id):
		return fmt.Errorf("%s: %w", moved.Folder(), ErrTaken)
	case keptstore.IDIn(old.Folder()) == old.ID.String():
		return fmt.Errorf("%w, %s", ErrNotMoved, old.Folder())
	case noLedger != nil:
		if err := mayBeginEmpty(); err != nil {
			return err
		}
		moved.Made = h.now().Round(0)
	}
	return h.ChangeSpace(old.ID, func(s *Space) error {
		s.Dir, s.Made, s.Refused, s.Check = dir, moved.Made, time.Time{}, Check{}
		return h.create(*s)
	})
}

func isID(text string) bool {
	_, err := friendrpc.ParseSpaceID(text)
	return err == nil
}
