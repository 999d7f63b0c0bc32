package friend

import (
	"errors"
	"slices"
	"time"

	"holdfast/offsite/friend/keptstore"
	"holdfast/p2p/friendrpc"
)

// This file holds the rule of taking a space back.
//
// SPEC: During the 30 days of a notice, a space refuses uploads and renewals, and can still be read.

const (
	notice = 30 * day
	// farewell is how long an ended space is remembered: its owner is still called, and its folder deleted if its disk returns.
	farewell = 60 * day
)

// GiveNotice returns when the copy will be deleted. A notice that stands keeps its end.
func (h Home) GiveNotice(id friendrpc.SpaceID) (ends time.Time, err error) {
	err = h.ChangeSpace(id, func(s *Space) error {
		if s.Ends.IsZero() {
			s.Ends = h.now().Add(notice).Truncate(time.Second)
		}
		ends = s.Ends
		return nil
	})
	return ends, err
}

// WithdrawNotice lets a space take backups again.
func (h Home) WithdrawNotice(id friendrpc.SpaceID) error {
	return h.ChangeSpace(id, func(s *Space) error {
		s.Ends = time.Time{}
		return nil
	})
}

// End takes a space back at once, and deletes its copy. The space has ended also after keptstore.ErrAbsent.
func (h Home) End(space Space) error {
	store, err := h.storeOf(space)
	if err != nil {
		return err
	}
	if err := h.ChangeSpace(space.ID, func(s *Space) error {
		s.Ends, s.Ended = h.now().Round(0), true
		return nil
	}); err != nil {
		return err
	}
	return store.Destroy()
}

// endDue ends the spaces whose notice has surely run out, and finishes those that have ended.
func (h Home) endDue(c *Clock) error {
	passed, doubt := c.Passed()
	isDue := func(s Space) bool { return doubt == nil && !s.Ends.IsZero() && passed.After(s.Ends) }
	settings, err := h.Load()
	if err != nil || !slices.ContainsFunc(settings.Spaces, func(s Space) bool { return isDue(s) || s.Ended }) {
		return err
	}
	var ended []Space
	if err := h.Change(func(s *Settings) error {
		for i, one := range s.Spaces {
			if s.Spaces[i].Ended = one.Ended || isDue(one); s.Spaces[i].Ended {
				ended = append(ended, one)
			}
		}
		s.Spaces = slices.DeleteFunc(s.Spaces, func(one Space) bool { return isDue(one) && passed.Sub(one.Ends) > farewell })
		return nil
	}); err != nil {
		return err
	}
	for _, one := range ended {
		if failed := one.store(c).Destroy(); !errors.Is(failed, keptstore.ErrAbsent) {
			err = errors.Join(err, failed)
		}
	}
	return err
}
