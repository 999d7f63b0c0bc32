package friend

import (
	"context"
	"crypto/md5"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"strconv"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"holdfast/offsite"
	"holdfast/offsite/destination"
	"holdfast/offsite/friend/keptstore"
	"holdfast/offsite/layout"
	"holdfast/offsite/remote"
	"holdfast/store/backupdir"
)

// seeders share their flushes, and are few enough for a disk that turns.
const seeders = 4

// Seeding counts what a seed has done so far. Read it at any time.
type Seeding struct{ Added, Bytes, Present atomic.Int64 }

// Seed adds the objects of a copy in a folder, as if they had arrived now, with the lock of an upload. It can be repeated.
// The error is offsite.ErrNoCopy for a folder without any.
func (h Home) Seed(ctx context.Context, s Space, from string, count *Seeding) error {
	address, err := remote.ParseAddress(from)
	if err != nil {
		return err
	}
	source, err := remote.Open(address, remote.Credentials{}, remote.Options{})
	if err != nil {
		return fmt.Errorf("%s: %w", from, offsite.ErrNoCopy)
	}
	defer source.Close()
	store, err := h.storeOf(s)
	if err != nil {
		return err
	}
	seed := seeder{source, store, h.offerOf(s.ID), h.now().Add(destination.Promise + destination.Slack).Truncate(time.Second), count}
	for _, folder := range []string{"shards/", "spare/", layout.Ledgers} { // an entry comes after its data
		if err := seed.folder(ctx, folder); err != nil {
			return err
		}
	}
	if count.Added.Load()+count.Present.Load() == 0 {
		return fmt.Errorf("%s: %w", from, offsite.ErrNoCopy)
	}
	return nil
}

type seeder struct {
	source remote.Store
	store  *keptstore.Store
	offer  func() (int64, error)
	until  time.Time
	count  *Seeding
}

func (s seeder) folder(ctx context.Context, folder string) error {
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(seeders)
	for v, err := range s.source.List(ctx, folder) {
		if _, _, isObject := layout.Parse(v.Name); isObject || err != nil {
			group.Go(func() error {
				if err != nil {
					return err
				}
				return s.add(ctx, v)
			})
		}
	}
	return group.Wait()
}

func (s seeder) add(ctx context.Context, v remote.Version) error {
	if present, err := s.isPresent(ctx, v); present || err != nil {
		s.count.Present.Add(1)
		return err
	}
	content, err := s.source.Get(ctx, v, 0, v.Size)
	if err != nil {
		return err
	}
	defer content.Close()
	if _, err := s.store.Put(keptstore.Upload{Name: v.Name, Size: v.Size, Content: content, LockUntil: s.until, Offer: s.offer}); err != nil {
		return err
	}
	s.count.Added.Add(1)
	s.count.Bytes.Add(v.Size)
	return nil
}

// isPresent reports whether a version of the name has the same bytes.
func (s seeder) isPresent(ctx context.Context, v remote.Version) (bool, error) {
	for number := 1; number <= backupdir.MaxKeptVersions; number++ {
		own, err := sumOf(ctx, view{Store: s.store}, remote.Version{Name: v.Name, ID: strconv.Itoa(number)})
		if errors.Is(err, keptstore.ErrNotFound) { // an upload takes the first free number
			return false, nil
		}
		carried, unread := sumOf(ctx, s.source, v)
		if err := errors.Join(err, unread); err != nil || own == carried {
			return err == nil, err
		}
	}
	return false, nil
}

func sumOf(ctx context.Context, s remote.Store, v remote.Version) (string, error) {
	content, err := s.Get(ctx, v, 0, remote.ToEnd)
	if err != nil {
		return "", err
	}
	defer content.Close()
	sum := md5.New()
	_, err = io.Copy(sum, content)
	return hex.EncodeToString(sum.Sum(nil)), err
}
