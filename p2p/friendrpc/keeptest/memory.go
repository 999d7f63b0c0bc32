package keeptest

import (
	"bytes"
	"context"
	"crypto/md5"
	"io"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"holdfast/internal/ident"
	"holdfast/p2p/friendrpc"
)

// Memory is a friendrpc.Backend. The zero value has no spaces.
type Memory struct{ spaces sync.Map }

// Add makes an empty space.
func (m *Memory) Add(offer int64) *Space {
	s := &Space{ID: friendrpc.NewSpaceID(), settings: Settings{Offer: offer}}
	m.spaces.Store(s.ID, s)
	return s
}

// Remove takes a space back.
func (m *Memory) Remove(id friendrpc.SpaceID) { m.spaces.Delete(id) }

// Space implements friendrpc.Backend.
func (m *Memory) Space(id friendrpc.SpaceID) (friendrpc.Space, error) {
	if s, found := m.spaces.Load(id); found {
		return s.(*Space), nil
	}
	return nil, friendrpc.ErrGone
}

// Settings are what a test may change in a space.
type Settings struct {
	Rights friendrpc.Rights
	Owner  ident.PublicKey
	Offer  int64
	Ends   time.Time

	Fails error                             // is the result of every upload
	Reads func(content io.Reader) io.Reader // wraps what Get returns; may be nil
}

// Space is a friendrpc.Space that accepts every name.
type Space struct {
	ID friendrpc.SpaceID

	mu       sync.Mutex
	settings Settings
	used     int64
	uploads  int
	objects  []*object
}

type object struct {
	friendrpc.Version
	number  int
	content []byte
	locked  time.Time
}

// Set changes the settings.
func (s *Space) Set(change func(*Settings)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	change(&s.settings)
}

// Invite makes a new pairing line.
func (s *Space) Invite() (secret friendrpc.Secret) {
	s.Set(func(set *Settings) { secret, _ = set.Rights.Invite(time.Now()) })
	return secret
}

// InviteReader makes a new reading line.
func (s *Space) InviteReader() (secret friendrpc.Secret) {
	s.Set(func(set *Settings) { secret = set.Rights.InviteReader() })
	return secret
}

// Len returns the number of versions.
func (s *Space) Len() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.objects)
}

func (s *Space) current() (now Settings) {
	s.Set(func(set *Settings) { now = *set })
	return now
}

// Rights implements friendrpc.Keys.
func (s *Space) Rights() (friendrpc.Rights, error) { return s.current().Rights, nil }

// ChangeRights implements friendrpc.Keys.
func (s *Space) ChangeRights(change func(*friendrpc.Rights) error) (err error) {
	s.Set(func(set *Settings) {
		changed := set.Rights
		if err = change(&changed); err == nil {
			set.Rights = changed
		}
	})
	return err
}

// IsOwner implements friendrpc.Keys.
func (s *Space) IsOwner(key ident.PublicKey) (bool, error) { return key == s.current().Owner, nil }

// State implements friendrpc.Keys.
func (s *Space) State() (friendrpc.State, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return friendrpc.State{Offer: s.settings.Offer, Used: s.used, Ends: s.settings.Ends}, nil
}

// Put implements friendrpc.Objects.
func (s *Space) Put(_ context.Context, name string, size int64, content io.Reader, lockUntil time.Time) (friendrpc.Version, error) {
	state, _ := s.State()
	switch fails := s.current().Fails; {
	case fails != nil:
		return friendrpc.Version{}, fails
	case !state.Ends.IsZero():
		return friendrpc.Version{}, friendrpc.ErrNotice
	case state.Used+size > state.Offer:
		return friendrpc.Version{}, friendrpc.ErrFull
	}
	p, err := io.ReadAll(content)
	if err != nil {
		return friendrpc.Version{}, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.uploads, s.used = s.uploads+1, s.used+size
	v := friendrpc.Version{Name: name, ID: strconv.Itoa(s.uploads), Size: size, Arrived: time.Now(), MD5: md5.Sum(p)}
	s.objects = append(s.objects, &object{v, s.uploads, p, lockUntil})
	return v, nil
}

// with calls use under the lock.
func (s *Space) with(name, id string, use func(*object) error) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	i := slices.IndexFunc(s.objects, func(o *object) bool { return o.Name == name && (o.ID == id || id == "") })
	if i < 0 {
		return friendrpc.ErrNotFound
	}
	return use(s.objects[i])
}

// Get implements friendrpc.Objects.
func (s *Space) Get(_ context.Context, name, id string, offset int64) (_ io.ReadCloser, size int64, err error) {
	var content io.Reader
	err = s.with(name, id, func(o *object) error {
		content, size = bytes.NewReader(o.content[min(offset, o.Size):]), o.Size
		if s.settings.Reads != nil {
			content = s.settings.Reads(content)
		}
		return nil
	})
	return io.NopCloser(content), size, err
}

// List implements friendrpc.Objects. Its pages are short, as they may be.
func (s *Space) List(_ context.Context, folder, after string, limit int) (page []friendrpc.Version, next string, _ error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	last, _ := strconv.Atoi(after)
	for _, o := range s.objects {
		if len(page) == min(limit, friendrpc.PageSize/3) {
			return page, page[len(page)-1].ID, nil
		}
		if o.number > last && strings.HasPrefix(o.Name, folder) {
			page = append(page, o.Version)
		}
	}
	return page, "", nil
}

// LockedUntil implements friendrpc.Objects.
func (s *Space) LockedUntil(_ context.Context, name, id string) (until time.Time, err error) {
	err = s.with(name, id, func(o *object) error {
		until = o.locked
		return nil
	})
	return until, err
}

// Lock implements friendrpc.Objects.
func (s *Space) Lock(_ context.Context, name, id string, until time.Time) error {
	return s.with(name, id, func(o *object) error {
		if until.Before(o.locked) {
			return friendrpc.ErrLocked
		}
		o.locked = until
		return nil
	})
}

// Delete implements friendrpc.Objects.
func (s *Space) Delete(_ context.Context, name, id string) (err error) {
	s.with(name, id, func(o *object) error {
		if time.Now().Before(o.locked) {
			err = friendrpc.ErrLocked
			return nil
		}
		s.objects, s.used = slices.DeleteFunc(s.objects, func(other *object) bool { return other == o }), s.used-o.Size
		return nil
	})
	return err
}
