package friend

import (
	"errors"
	"fmt"
	"slices"

	"holdfast/p2p/friendrpc"
	"holdfast/p2p/network/invitation"
	"holdfast/p2p/reach"
)

// ErrNotOurs says that an owner's line is for a space that this machine does not keep.
var ErrNotOurs = errors.New("the line is not for a space on this machine")

// NeedsLine reports whether no owner has a way into the space.
func (h Home) NeedsLine(s Space) bool { return !s.IsPaired() && h.now().After(s.Rights.Expires) }

// Line returns a line with this machine's endpoints. One of the kind invitation.Keep ends the earlier write key, and one of
// the kind invitation.KeepRead the earlier reading line.
func (h Home) Line(id friendrpc.SpaceID, kind invitation.Kind, at []reach.Endpoint) (line string, err error) {
	err = h.Change(func(settings *Settings) error {
		s, err := settings.find(id)
		if err != nil {
			return err
		}
		f := invitation.Friend{Kind: kind, Key: settings.key().Public(), Space: id, Endpoints: at}
		switch now := h.now().Round(0); kind {
		case invitation.Keep:
			if s.IsPaired() {
				s.KeyEnds = append(s.KeyEnds, now)
			}
			f.Secret, f.Expires = s.Rights.Invite(now)
			s.Told = at
		case invitation.KeepRead:
			f.Secret = s.Rights.InviteReader()
		default:
			s.Told = at
		}
		line, err = f.Line()
		return err
	})
	return line, err
}

// Call has the service call an owner at the endpoints of that owner's line, in place of earlier ones.
func (h Home) Call(f invitation.Friend) (called Space, err error) {
	if !h.IsUsed() {
		return called, ErrNotOurs
	}
	err = h.Change(func(settings *Settings) error {
		s, err := settings.find(f.Space)
		if err != nil || f.Key != settings.key().Public() {
			return ErrNotOurs
		}
		s.Calls = f.Endpoints
		called = *s
		return nil
	})
	return called, err
}

// SetReach changes where the service listens. Edit gets the present values, and what it leaves empty is chosen.
func (h Home) SetReach(edit func(*reach.Config)) error {
	return h.Change(func(s *Settings) (err error) {
		before := s.Reach
		edit(&s.Reach)
		if s.Reach, err = s.Reach.Complete(reach.KeepPort, nil); err != nil {
			return fmt.Errorf("%w: %w", ErrReach, err)
		}
		if !isSameReach(before, s.Reach) {
			s.Starts++
		}
		return nil
	})
}

// ErrReach says that the service cannot listen as it was told to.
var ErrReach = errors.New("the address cannot be used")

func isSameReach(a, b reach.Config) bool {
	sameNames := a.HostName == b.HostName && slices.Equal(a.Announce, b.Announce)
	return sameNames && a.Listen == b.Listen && a.Router == b.Router
}
