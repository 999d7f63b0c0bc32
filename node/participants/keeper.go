package participants

import (
	"context"
	"errors"
	"log/slog"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"holdfast/internal/bg"
	"holdfast/internal/ident"
	"holdfast/internal/system/atomicfile"
	"holdfast/p2p"
	"holdfast/p2p/network"
	"holdfast/p2p/networkrpc"
)

// Config says whose list is kept.
type Config struct {
	Dir     string // the node's folder, which the caller has locked
	Speaker network.Speaker
	About   func(ctx context.Context) networkrpc.About
	Backups func(ctx context.Context) []networkrpc.Backups
	Changes *bg.Changes // is told of a new list; may be nil
	Now     func() time.Time
	Log     *slog.Logger
}

// Keeper is safe for concurrent use.
type Keeper struct {
	thorough atomic.Bool // the next round leaves no node out

	config  Config
	host    *p2p.Host
	rounds  *bg.Loop
	list    atomic.Pointer[network.List] // read without waiting for the disk
	unsaved atomic.Pointer[error]        // why the disk lacks what is in memory

	retry retry // only the loop of rounds uses it

	mu          sync.Mutex // held during a change
	invitations []issued
	generation  int64
}

var errDamaged = errors.New("a copy of the list of participants is damaged or out of date")

// Open reads the list of a node that is Closed. Damage is no error: the node must go on voting
// and repairing, and fetches the list again.
func Open(c Config) *Keeper {
	k := &Keeper{config: c}
	k.rounds = bg.NewLoop("exchange the list of participants", roundEvery, k.round, bg.AtOnce(), bg.Jitter(roundEvery/4), bg.After(k.retry.after), bg.Log(c.Log))
	_ = atomicfile.RemoveTemp(filepath.Join(c.Dir, Folder)) // what stays takes only space
	s, generation, whole := load(c.Dir)
	k.invitations, k.generation = s.invitations, generation
	k.list.Store(s.list)
	if !whole {
		k.unsaved.Store(&errDamaged)
		_ = k.learn(func(l *network.List) (*network.List, error) { return l, nil }) // Err tells
	}
	return k
}

// List returns the list as it is now; nil while it is lost.
func (k *Keeper) List() *network.List { return k.list.Load() }

// Err says that the list is lost, or cannot be saved.
func (k *Keeper) Err() error {
	if k.List() == nil {
		return networkrpc.ErrNoList
	}
	if err := k.unsaved.Load(); err != nil {
		return *err
	}
	return nil
}

// commit makes a change that is acknowledged to a peer or a person: it counts only once it is on disk.
func (k *Keeper) commit(change func(s state) (state, error)) error {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.List() == nil {
		return networkrpc.ErrNoList
	}
	s, err := change(state{k.List(), k.invitations})
	if err != nil {
		return err
	}
	if s.list != k.List() || !slices.Equal(s.invitations, k.invitations) || k.unsaved.Load() != nil {
		if err := k.save(s); err != nil {
			return err
		}
	}
	k.invitations = s.invitations
	k.publish(s.list)
	return nil
}

// learn makes a change that can be learned or made again. It counts also on a full disk, so that
// newcomers can connect and repair goes on. The change's list is taken whatever its error is.
func (k *Keeper) learn(change func(l *network.List) (*network.List, error)) error {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.List() == nil {
		return networkrpc.ErrNoList
	}
	l, err := change(k.List())
	if l != k.List() || k.unsaved.Load() != nil {
		_ = k.save(state{l, k.invitations}) // Err tells, and the next round tries again
	}
	k.publish(l)
	return err
}

func (k *Keeper) save(s state) error {
	k.generation++
	err := save(k.config.Dir, s, k.generation)
	if err != nil {
		k.unsaved.Store(&err)
		return err
	}
	k.unsaved.Store(nil)
	return nil
}

func (k *Keeper) publish(l *network.List) {
	if k.list.Swap(l) != l {
		k.rounds.Trigger()
		k.config.Changes.Report()
	}
}

// Add implements networkrpc.Backend.
func (k *Keeper) Add(records []ident.Signed) error {
	return k.learn(func(l *network.List) (*network.List, error) { return l.With(records...) })
}

// Claim implements networkrpc.Backend.
func (k *Keeper) Claim(claim ident.Signed) error {
	return k.commit(func(s state) (_ state, err error) {
		s.list, err = s.list.WithClaim(claim)
		return s, err
	})
}

// About implements networkrpc.Backend.
func (k *Keeper) About(ctx context.Context) networkrpc.About { return k.config.About(ctx) }

// Backups implements networkrpc.Backend.
func (k *Keeper) Backups(ctx context.Context) []networkrpc.Backups { return k.config.Backups(ctx) }

// Vote votes for the removal of the participant that ref names, or withdraws the vote, and returns
// that participant's key.
func (k *Keeper) Vote(ref string, remove bool) (target ident.PublicKey, err error) {
	err = k.commit(func(s state) (state, error) {
		p, err := s.list.Find(ref)
		if err == nil {
			target = p.Key
			s.list, err = s.list.Vote(k.config.Speaker, p.Key, remove)
		}
		return s, err
	})
	return target, err
}

// SetLeaving publishes that this node leaves, or takes that back. It costs nothing if the list
// says so already.
func (k *Keeper) SetLeaving(leaving bool) error {
	s := k.config.Speaker
	if l := k.List(); l == nil || l.Leaving(s.Operator, s.Node.Public()) == leaving {
		return nil
	}
	return k.learn(func(l *network.List) (*network.List, error) { return l.Depart(s, leaving) })
}
