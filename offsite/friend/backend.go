package friend

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"sync"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/system/diskfault"
	"holdfast/offsite/friend/keptstore"
	"holdfast/offsite/remote"
	"holdfast/p2p/friendrpc"
)

// backend is this machine's spaces, as the protocol's server sees them.
type backend struct {
	home  Home
	clock *Clock

	mu      sync.Mutex
	folders map[friendrpc.SpaceID]*folder
}

// folder is what lasts between the requests to a space.
type folder struct {
	path   string
	store  *keptstore.Store
	owners owners
}

func newBackend(h Home, c *Clock) *backend {
	return &backend{home: h, clock: c, folders: map[friendrpc.SpaceID]*folder{}}
}

func (b *backend) Space(id friendrpc.SpaceID) (friendrpc.Space, error) {
	s, err := b.home.space(id)
	if err != nil {
		return nil, err
	}
	return served{b.home, s, b.folderOf(s)}, nil
}

func (b *backend) folderOf(s Space) *folder {
	b.mu.Lock()
	defer b.mu.Unlock()
	if f := b.folders[s.ID]; f == nil || f.path != s.Folder() {
		b.folders[s.ID] = &folder{path: s.Folder(), store: s.store(b.clock)}
	}
	return b.folders[s.ID]
}

// served is a space for one request.
type served struct {
	home  Home
	space Space
	*folder
}

func (s served) Rights() (friendrpc.Rights, error) { return s.space.Rights, nil }

func (s served) ChangeRights(change func(*friendrpc.Rights) error) error {
	return s.home.ChangeSpace(s.space.ID, func(stored *Space) error { return change(&stored.Rights) })
}

func (s served) IsOwner(key ident.PublicKey) (bool, error) {
	isOwner, err := s.owners.have(s.store, key)
	return isOwner, refusalOf(err)
}

// State leaves out the use of a disk that can only be read, since a recovery needs none.
func (s served) State() (friendrpc.State, error) {
	findings, _ := s.store.Findings() // it fails as Usage does
	u, err := s.store.Usage()
	if errors.Is(err, keptstore.ErrAbsent) {
		return friendrpc.State{}, refusalOf(err)
	}
	limit := limitOf(s.space.Offer, u.Counted(), s.store.Room())
	return friendrpc.State{Offer: s.space.Offer, Used: u.Counted(), Limit: limit, Found: findings.Last, Ends: s.space.Ends}, nil
}

func (s served) Put(_ context.Context, name string, size int64, content io.Reader, lockUntil time.Time) (friendrpc.Version, error) {
	v, err := s.store.Put(keptstore.Upload{Name: name, Size: size, Content: content, LockUntil: lockUntil, Offer: s.home.offerOf(s.space.ID)})
	if err == nil {
		s.owners.noteArrival(name)
		s.noteHeard()
		s.noteProgress(name)
	}
	err = refusalOf(err)
	s.noteRoom(err)
	return versionOf(v), err
}

// noteRoom records that uploads do not fit, until one fits again. Small ones may fit meanwhile, so that takes an hour.
func (s served) noteRoom(result error) {
	now, refused := s.home.now().Round(0), s.space.Refused
	switch isFull := errors.Is(result, friendrpc.ErrFull) || errors.Is(result, friendrpc.ErrDiskFull); {
	case isFull && now.Sub(refused).Abs() > time.Hour/2:
		refused = now
	case result == nil && !refused.IsZero() && now.Sub(refused).Abs() > time.Hour:
		refused = time.Time{}
	default:
		return
	}
	_ = s.home.ChangeSpace(s.space.ID, func(stored *Space) error { // the owner is told in any case
		stored.Refused = refused
		return nil
	})
}

func (s served) Get(_ context.Context, name, id string, offset int64) (io.ReadCloser, int64, error) {
	content, err := s.store.Read(remote.Version{Name: name, ID: cmp.Or(id, "1")}, offset, remote.ToEnd)
	switch {
	case err == nil:
		return content, content.Whole, nil
	case errors.Is(err, keptstore.ErrName):
		return nil, 0, friendrpc.ErrNotFound
	case diskfault.Of(err) == diskfault.Failing && !errors.Is(err, keptstore.ErrAbsent):
		return nil, 0, fmt.Errorf("%w: %w", friendrpc.ErrDamaged, err)
	}
	return nil, 0, refusalOf(err)
}

func (s served) List(ctx context.Context, folder, after string, limit int) (page []friendrpc.Version, next string, _ error) {
	for v, err := range s.store.ListAfter(ctx, folder, after) {
		if err != nil {
			return nil, "", refusalOf(err)
		}
		if page = append(page, versionOf(v)); len(page) >= limit {
			return page, keptstore.Cursor(v), nil
		}
	}
	return page, "", nil
}

func (s served) LockedUntil(ctx context.Context, name, id string) (time.Time, error) {
	until, err := s.store.LockedUntil(ctx, remote.Version{Name: name, ID: id})
	return until, refusalOf(err)
}

func (s served) Lock(ctx context.Context, name, id string, until time.Time) error {
	if _, err := s.space.writable(); err != nil {
		return err
	}
	return refusalOf(s.store.Lock(ctx, remote.Version{Name: name, ID: id}, until))
}

func (s served) Delete(ctx context.Context, name, id string) error {
	return refusalOf(s.store.Delete(ctx, remote.Version{Name: name, ID: id}))
}

func versionOf(v remote.Version) friendrpc.Version {
	listed := friendrpc.Version{Name: v.Name, ID: v.ID, Size: v.Size, Arrived: v.Uploaded, Bad: v.Bad}
	sum, _ := hex.DecodeString(v.ETag) // it is a hash, or empty
	copy(listed.MD5[:], sum)
	return listed
}

// refusalOf adds the protocol's refusal to the store's.
func refusalOf(err error) error {
	for _, pair := range [][2]error{
		{keptstore.ErrName, friendrpc.ErrName}, {keptstore.ErrFull, friendrpc.ErrFull}, {keptstore.ErrCrowded, friendrpc.ErrFull},
		{keptstore.ErrDiskFull, friendrpc.ErrDiskFull}, {keptstore.ErrTooFar, friendrpc.ErrLockTooLong},
		{keptstore.ErrNotFound, friendrpc.ErrNotFound}, {keptstore.ErrLocked, friendrpc.ErrLocked},
		{keptstore.ErrAbsent, friendrpc.ErrNoDisk}, {keptstore.ErrDoubt, friendrpc.ErrDoubt},
	} {
		if errors.Is(err, pair[0]) {
			return fmt.Errorf("%w: %w", pair[1], err)
		}
	}
	return err
}
