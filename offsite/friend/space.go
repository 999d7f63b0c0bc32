package friend

import (
	"cmp"
	"path/filepath"
	"slices"
	"time"

	"holdfast/offsite/friend/keptstore"
	"holdfast/p2p/friendrpc"
	"holdfast/p2p/reach"
	"holdfast/store/backupdir"
)

// Space is the room that is offered to one owner.
type Space struct {
	ID    friendrpc.SpaceID `json:"id"`
	Name  string            `json:"name"` // the first one, which the folder keeps
	Dir   string            `json:"dir"`  // absolute; it holds the space's folder
	Offer int64             `json:"offer"`
	Made  time.Time         `json:"made"`

	Renamed string `json:"renamed,omitempty"` // see Label

	Rights  friendrpc.Rights `json:"rights"`
	KeyEnds []time.Time      `json:"key_ends,omitempty"` // when new lines have ended write keys
	Told    []reach.Endpoint `json:"told,omitempty"`     // this machine's addresses as the owner knows them
	Calls   []reach.Endpoint `json:"calls,omitempty"`    // where the owner is called

	// The owner's last report: see friendrpc.Report. Heard also follows its uploads.
	Heard    time.Time     `json:"heard,omitzero"`
	Wants    int64         `json:"wants,omitempty"`
	Patience time.Duration `json:"patience,omitempty"`

	Ends  time.Time `json:"ends,omitzero"`   // of a notice; the copy is deleted then
	Ended bool      `json:"ended,omitempty"` // the space is taken back

	Progress Progress `json:"progress,omitzero"`

	Refused time.Time `json:"refused,omitzero"` // when an upload last did not fit
	Check   Check     `json:"check,omitzero"`
}

// Folder returns the folder that has the copy.
func (s Space) Folder() string { return filepath.Join(s.Dir, backupdir.KeptPrefix+s.Name) }

// Label returns the name by which the friend knows the space.
func (s Space) Label() string { return cmp.Or(s.Renamed, s.Name) }

// IsCalled reports whether a name is the space's present one, or that of its folder.
func (s Space) IsCalled(name string) bool { return name == s.Label() || name == s.Name }

// IsPaired reports whether an owner has used the newest line.
func (s Space) IsPaired() bool { return !s.Rights.Writer.IsZero() }

// writable returns the offer, or why the space takes nothing more.
func (s Space) writable() (offer int64, _ error) {
	if !s.Ends.IsZero() {
		return 0, friendrpc.ErrNotice
	}
	return s.Offer, nil
}

// Kept returns the spaces that are not taken back.
func (s Settings) Kept() []Space {
	return slices.DeleteFunc(slices.Clone(s.Spaces), func(one Space) bool { return one.Ended })
}

// find returns friendrpc.ErrGone for a space that is unknown or taken back.
func (s *Settings) find(id friendrpc.SpaceID) (*Space, error) {
	i := slices.IndexFunc(s.Spaces, func(one Space) bool { return one.ID == id && !one.Ended })
	if i < 0 {
		return nil, friendrpc.ErrGone
	}
	return &s.Spaces[i], nil
}

func (h Home) space(id friendrpc.SpaceID) (Space, error) {
	s, err := h.Load()
	if err != nil {
		return Space{}, err
	}
	found, err := s.find(id)
	if err != nil {
		return Space{}, err
	}
	return *found, nil
}

// ChangeSpace is Change for one space.
func (h Home) ChangeSpace(id friendrpc.SpaceID, change func(*Space) error) error {
	return h.Change(func(s *Settings) error {
		found, err := s.find(id)
		if err != nil {
			return err
		}
		return change(found)
	})
}

// offerOf asks the settings anew at each call.
func (h Home) offerOf(id friendrpc.SpaceID) func() (int64, error) {
	return func() (int64, error) {
		s, err := h.space(id)
		if err != nil {
			return 0, err
		}
		return s.writable()
	}
}

func (s Space) store(c *Clock) *keptstore.Store { return keptstore.New(s.Folder(), s.ID.String(), c) }

// storeOf returns a space's store for a command.
func (h Home) storeOf(s Space) (*keptstore.Store, error) {
	c, err := h.NewClock()
	return s.store(c), err
}
