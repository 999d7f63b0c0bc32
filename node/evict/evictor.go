package evict

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"holdfast/internal/fan"
	"holdfast/internal/ident"
	"holdfast/internal/system/atomicfile"
	"holdfast/ledger"
	"holdfast/node/members"
	"holdfast/node/volume"
)

const (
	recordsName = "evictions.json"
	fileLimit   = 64 << 20
)

// Config is what an Evictor needs.
type Config struct {
	Dir      string // the node's folder
	Self     ident.PublicKey
	Volume   *volume.Volume
	Charters *members.Charters
	At       func(node ident.PublicKey) Member // another node
	Budget   int64                             // of bytes erased in 24 hours, as configured
	Doubt    func() error                      // of the clock
	Now      func() time.Time
	Running  func() time.Duration // since the start; it never jumps
	Log      *slog.Logger
}

// Evictor keeps this node's evictions. It is safe for concurrent use.
type Evictor struct {
	Config

	// acting is held while a record changes, and while shards move on its strength.
	acting   fan.LongLock
	counted  time.Duration // Running, when time was last counted
	restored bool          // the trash has no shard of an eviction that was taken back

	mu      sync.Mutex
	records map[ident.CID]Record
	damage  error
	told    map[addressee]telling
}

// Open reads the node's evictions. A file that cannot be read counts as none, which keeps all data.
func Open(c Config) *Evictor {
	e := &Evictor{Config: c, counted: c.Running(), records: map[ident.CID]Record{}, told: map[addressee]telling{}}
	var list []Record
	list, e.damage = atomicfile.LoadJSON[[]Record](e.file())
	// The trash and the logs take the zero CID for all vaults.
	if slices.ContainsFunc(list, func(r Record) bool { return !r.Vault.Defined() }) {
		list, e.damage = nil, fmt.Errorf("read %s: an eviction names no vault", e.file().Path)
	}
	for _, r := range list {
		e.records[r.Vault] = r
	}
	return e
}

func (e *Evictor) file() atomicfile.JSONFile {
	return atomicfile.JSONFile{Path: filepath.Join(e.Dir, recordsName), Limit: fileLimit}
}

func (e *Evictor) now() time.Time { return e.Now().UTC().Round(0) }

// Damage returns why the evictions could not be read at the start, until the operator begins another.
func (e *Evictor) Damage() error {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.damage
}

// Of returns a vault's eviction.
func (e *Evictor) Of(vault ident.CID) Record {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.records[vault]
}

// All returns the evictions by vault, with those that were taken back lately.
func (e *Evictor) All() []Record {
	e.mu.Lock()
	defer e.mu.Unlock()
	return sorted(e.records)
}

func sorted(records map[ident.CID]Record) []Record {
	return slices.SortedFunc(maps.Values(records), func(a, b Record) int { return a.Vault.Compare(b.Vault) })
}

// put changes records in memory only once they are on disk. The caller holds e.acting.
func (e *Evictor) put(changed ...Record) error {
	e.mu.Lock()
	next := maps.Clone(e.records)
	e.mu.Unlock()
	for _, r := range changed {
		next[r.Vault] = r
	}
	now := e.now()
	maps.DeleteFunc(next, func(_ ident.CID, r Record) bool { return !r.Stands() && now.Sub(r.Since) > heardFor })
	if err := atomicfile.SaveJSON(e.file(), sorted(next)); err != nil {
		return fmt.Errorf("save evictions: %w", err)
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	e.records, e.damage = next, nil
	return nil
}

// count adds the time that the node has run since the last call. The caller holds e.acting.
func (e *Evictor) count() error {
	running, now := e.Running(), e.now()
	ran := max(0, running-e.counted)
	e.counted = running
	if e.Doubt() != nil {
		return nil
	}
	var changed []Record
	for _, r := range e.All() {
		next := r.counted(ran, now)
		isForgotten := !r.Stands() && now.Sub(r.Since) > heardFor
		if next.Waited != r.Waited || isForgotten {
			changed = append(changed, next)
		}
	}
	if len(changed) == 0 {
		return nil
	}
	return e.put(changed...)
}

// change replaces a vault's record by what f makes of it. Earlier time is counted first, so none of it counts for
// a stage that f begins.
func (e *Evictor) change(vault ident.CID, f func(r Record, now time.Time) (Record, error)) (Record, error) {
	e.acting.Lock()
	defer e.acting.Unlock()
	if err := e.count(); err != nil {
		return Record{}, err
	}
	before := e.Of(vault)
	r, err := f(before, e.now())
	if err != nil || r.Stage == before.Stage {
		return before, err
	}
	if err := e.put(r); err != nil {
		return before, err
	}
	e.restored = e.restored && !before.Evicted()
	e.Log.Info("the eviction of a vault has a new stage", "vault", vault.String(), "stage", string(r.Stage))
	return r, nil
}

// giveNotice begins the notice. One that stands keeps its date.
func (e *Evictor) giveNotice(ctx context.Context, vault ident.CID) (Record, error) {
	s, err := e.survey(ctx, vault)
	switch {
	case err != nil:
		return Record{}, err
	case s.stored == 0 && !e.Of(vault).Stands():
		return Record{}, ErrNoData
	}
	return e.change(vault, func(r Record, now time.Time) (Record, error) {
		if r.Stands() {
			return r, nil
		}
		return Record{Vault: vault, Mark: s.mark()}.begin(StageNotice, ledger.Notice, now), e.Doubt()
	})
}

// confirm gives a vault up, once its notice has ended. It first asks the members whether the vault was written to.
func (e *Evictor) confirm(ctx context.Context, vault ident.CID) (Record, error) {
	s, err := e.review(ctx, vault)
	if err != nil {
		return Record{}, err
	}
	return e.change(vault, func(r Record, now time.Time) (Record, error) {
		if err := e.Doubt(); err != nil {
			return r, err
		}
		return r.confirmed(s.trash(), now)
	})
}

// cancel takes an eviction back at any stage. Sweep restores what the trash still has.
func (e *Evictor) cancel(vault ident.CID) (Record, error) {
	return e.change(vault, func(r Record, now time.Time) (Record, error) {
		if r.Stage == "" {
			return r, ErrNoNotice
		}
		return Record{Vault: vault, Stage: StageWithdrawn, Since: now}, nil
	})
}

// Every is how often Follow and Sweep are to be called, each by a loop of its own.
const Every = 10 * time.Minute

// Follow counts the time, cancels the notices of vaults that were written to, and tells the members.
func (e *Evictor) Follow(ctx context.Context) error {
	e.acting.Lock()
	uncounted := e.count()
	e.acting.Unlock()
	return errors.Join(uncounted, e.eachRecord(func(r Record) (err error) {
		if r.Stage == StageNotice || r.Stage == StageTrash {
			_, err = e.review(ctx, r.Vault)
		}
		e.Tell(ctx, r.Vault)
		return err
	}))
}
