package bucketvault

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"

	"holdfast/bucket/tablestore"
	"holdfast/gateway/bucketloss"
	"holdfast/vault/buckets/bucketview"
	"holdfast/vault/catalog"
)

// mostReaders is how many reading gateways one profile can run at once. Each has its own copy of the table.
const mostReaders = 16

// Store is a profile's table, ready for use. It implements table.Store.
type Store struct {
	*tablestore.Store
	Vault  *Vault
	Losses *bucketloss.Watch

	Takeover Takeover

	paired bool // a standby waits for its last commit, and then looks for sudden losses itself
}

// Takeover is what a Store was asked to do with the words.
type Takeover struct {
	IsAsked bool
	Rewinds bool // it goes on from a named time
}

// OpenStore opens a profile and its table: as the writer if c.Writes is set, else as a reading gateway. It fills in
// Ledger, Waits and Device of t, and Dir and Log unless they are set. The default folder is in the vault's cache. Besides
// the errors of Open, a second writer gets tablestore.ErrLocked or tablestore.ErrOtherWriter.
func OpenStore(ctx context.Context, c Config, t tablestore.Config) (*Store, error) {
	v, err := Open(ctx, c)
	if err != nil {
		return nil, err
	}
	s, err := v.openTable(ctx, t)
	if err != nil {
		if bucketview.LacksKeyFor(v.session.Replica, err) {
			err = catalog.ErrOlderKeys
		}
		_ = v.Close() // it has written caches only
		return nil, fmt.Errorf("open the buckets of vault %s: %w", c.Name, err)
	}
	takeover := Takeover{IsAsked: !t.Owner.IsZero(), Rewinds: !t.At.IsZero()}
	return &Store{s, v, bucketloss.New(s, v), takeover, t.Standby}, nil
}

func (v *Vault) openTable(ctx context.Context, t tablestore.Config) (s *tablestore.Store, err error) {
	t.Ledger, t.Waits = v, func() bool { return v.waiting.Load() > 0 }
	if t.Log == nil {
		t.Log = v.cfg.Options.Log
	}
	dir := filepath.Join(v.cfg.Home.CacheDir(v.session.Replica.Vault()), "buckets", v.Device().String())
	dirs := []string{t.Dir}
	if v.cfg.Writes {
		t.Device = v.device
	}
	if t.Dir == "" {
		dirs = tableDirs(dir, v.cfg.Writes, t)
	}
	for _, t.Dir = range dirs {
		if s, err = tablestore.Open(ctx, t); !errors.Is(err, tablestore.ErrLocked) {
			break
		}
	}
	return s, err
}

// tableDirs lists the folders of which a gateway takes the first that is not in use.
func tableDirs(parent string, writes bool, t tablestore.Config) (dirs []string) {
	if writes {
		return []string{filepath.Join(parent, "writer")}
	}
	kind := "reader"
	if !t.At.IsZero() {
		kind = "past"
	} else if !t.Only.All() {
		kind = "part"
	}
	for i := range mostReaders {
		dirs = append(dirs, filepath.Join(parent, fmt.Sprintf("%s-%d", kind, i+1)))
	}
	return dirs
}

// Close looks for sudden losses and makes a last commit, unless ctx ends first, and leaves the network. An error
// loses nothing that was acknowledged.
func (s *Store) Close(ctx context.Context) error {
	if !s.paired {
		s.Losses.Close(ctx)
	}
	err := s.Store.Close(ctx)
	return errors.Join(err, s.Vault.Close())
}
