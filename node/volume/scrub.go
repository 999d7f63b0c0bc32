package volume

import (
	"context"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"path/filepath"
	"sync"
	"time"

	"holdfast/internal/bg"
	"holdfast/internal/ident"
	"holdfast/internal/system/atomicfile"
	"holdfast/node/book"
	"holdfast/node/nodeconfig"
	"holdfast/store"
)

// This file holds the rule of how a node reads its own volumes through, so that rot is
// found before the shard is needed.
//
// SPEC: The copy moves to quarantine on the same volume and is reported to the operator.
// A scrub reads everything once in scrub_every, within scrub_rate, and keeps its cursor on the volume. The board
// learns of a bad copy at once.

const (
	// DefaultScrubEvery is the default of scrub_every.
	DefaultScrubEvery = 30 * 24 * time.Hour
	leastScrub        = 8 << 20 // bytes in a second, if nothing is configured

	scrubName  = "scrub.json"
	scrubLimit = 4 << 10
	scrubPage  = 64 // shards between two looks at the cursor
)

// ScrubStatus is how far a node has read its own shards through.
type ScrubStatus struct {
	Started  time.Time `json:"started,omitzero"`  // of the pass under way, or the last one
	Finished time.Time `json:"finished,omitzero"` // of the last complete pass
	Running  bool      `json:"running"`           // a pass is under way
	Progress float64   `json:"progress"`          // of the pass under way, 0 to 1
	Shards   int64     `json:"shards"`            // read by this pass
	Bytes    int64     `json:"bytes"`             // their size
	Bad      int64     `json:"bad"`               // of these, corrupt or gone
	Skipped  int64     `json:"skipped"`           // not read, because a volume was not there or the disk failed
}

// scrubMark is the content of the file on the volume: where the pass is.
type scrubMark struct {
	ScrubStatus
	Cursor string `json:"cursor,omitempty"` // hexadecimal: the last shard that was read
}

// Scrubber reads all shards, one after another, and then the ledgers.
type Scrubber struct {
	ScrubberConfig
	loop *bg.Loop

	mu    sync.Mutex
	mark  scrubMark
	known bool // the mark was read from the volume
	again bool // a pass is asked for now
}

// ScrubberConfig holds the dependencies of a Scrubber.
type ScrubberConfig struct {
	Volume *Volume
	Every  time.Duration
	Rate   int64 // bytes in a second; 0 for the default
	Now    func() time.Time
	Log    *slog.Logger

	OnDamagedLedger func(vault ident.CID) // entries or releases have to come from another member; may be nil
}

// NewScrubber returns a Scrubber that is idle until Run is called.
func NewScrubber(config ScrubberConfig) *Scrubber {
	s := &Scrubber{ScrubberConfig: config}
	s.loop = bg.NewLoop("scrub volumes", min(s.Every, time.Hour), s.runOnce, bg.Jitter(min(s.Every, time.Hour)/8), bg.Log(s.Log))
	return s
}

// Run scrubs the volumes until ctx ends.
func (s *Scrubber) Run(ctx context.Context) error { return s.loop.Run(ctx) }

// Hurry asks for a pass now, or, while one is under way, right after it.
func (s *Scrubber) Hurry() {
	s.mu.Lock()
	s.again = true
	s.mu.Unlock()
	s.loop.Trigger()
}

// runOnce goes on with the pass that was begun, or begins one that is due.
func (s *Scrubber) runOnce(ctx context.Context) error {
	if err := s.recall(ctx); err != nil || !s.begin() {
		return IgnorePaused(err)
	}
	for {
		more, err := s.page(ctx)
		if err != nil || !more {
			return IgnorePaused(err)
		}
	}
}

// recall reads the mark, once. One that cannot be understood is as good as none.
func (s *Scrubber) recall(ctx context.Context) error {
	s.mu.Lock()
	known := s.known
	s.mu.Unlock()
	if known {
		return nil
	}
	return s.Volume.Use(ctx, func(p *Stores) error {
		text, err := nodeconfig.ReadFile(filepath.Join(p.dir, scrubName), scrubLimit)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("read %s: %w", scrubName, err)
		}
		var m scrubMark
		if json.Unmarshal(text, &m) != nil {
			m = scrubMark{}
		}
		s.mu.Lock()
		defer s.mu.Unlock()
		if !s.known { // a status and the loop may have read it side by side
			s.mark, s.known = m, true
		}
		return nil
	})
}

// begin reports whether a pass is under way, after it has begun one that is due.
func (s *Scrubber) begin() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.mark.Running {
		return true
	}
	now := s.Now()
	if passed := now.Sub(s.mark.Started); !s.again && !s.mark.Started.IsZero() && passed >= 0 && passed < s.Every {
		return false
	}
	s.again = false
	s.mark = scrubMark{ScrubStatus: ScrubStatus{Started: now, Finished: s.mark.Finished, Running: true}}
	return true
}

// page reads some shards more, and writes down how far that was.
func (s *Scrubber) page(ctx context.Context) (more bool, err error) {
	var keys []store.Key
	var next store.Key
	err = s.Volume.Use(ctx, func(p *Stores) (err error) {
		keys, next, err = p.Book.Page(s.cursor(), scrubPage, func(r book.Record) bool { return !r.Trashed })
		return err
	})
	if err != nil {
		return false, err
	}
	for _, key := range keys {
		if err := s.read(ctx, key); err != nil {
			return false, err
		}
	}
	if !next.Vault.Defined() {
		if err := s.ledgers(ctx); err != nil {
			return false, err
		}
	}
	s.move(next)
	return next.Vault.Defined(), s.write(ctx)
}

// cursor is the shard behind which the pass goes on; zero at the beginning.
func (s *Scrubber) cursor() store.Key {
	s.mu.Lock()
	defer s.mu.Unlock()
	p, err := hex.DecodeString(s.mark.Cursor)
	if err != nil || len(p) == 0 {
		return store.Key{}
	}
	key, err := book.DecodeShardKey(p)
	if err != nil {
		return store.Key{}
	}
	return key
}

// move sets the cursor; zero ends the pass.
func (s *Scrubber) move(next store.Key) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.mark.Cursor = ""
	if next.Vault.Defined() {
		s.mark.Cursor = hex.EncodeToString(book.EncodeShardKey(next))
		return
	}
	s.mark.Running, s.mark.Finished, s.mark.Progress = false, s.Now(), 1
	s.Log.Info("scrub complete", "shards", s.mark.Shards, "bytes", s.mark.Bytes, "bad", s.mark.Bad, "skipped", s.mark.Skipped)
}

func (s *Scrubber) write(ctx context.Context) error {
	return s.Volume.Use(ctx, func(p *Stores) error {
		u, err := p.Shelf.Usage(ctx)
		if err != nil {
			return err
		}
		s.mu.Lock()
		if s.mark.Running && u.Used > 0 {
			s.mark.Progress = min(float64(s.mark.Bytes)/float64(u.Used), 1)
		}
		text, err := json.Marshal(s.mark)
		s.mu.Unlock()
		if err != nil {
			return err
		}
		// A full or read-only disk is still read. The cursor in memory will do until a restart.
		if err := atomicfile.WriteOwned(filepath.Join(p.dir, scrubName), append(text, '\n'), 0o600); err != nil {
			s.Log.Debug("cannot save the scrub's progress", "error", err)
		}
		return nil
	})
}

// read reads one shard, as slowly as the rate says. A bad copy is put into quarantine and
// reported by the shelf.
func (s *Scrubber) read(ctx context.Context, key store.Key) error {
	var size, rate int64
	err := s.Volume.Use(ctx, func(p *Stores) error {
		u, err := p.Shelf.Usage(ctx)
		if err != nil {
			return err
		}
		rate = scrubRate(s.Rate, u, s.Every)
		shard, err := p.Shelf.Open(ctx, key)
		if err == nil {
			size = shard.Info().Size
			_, err = shard.WriteTo(io.Discard)
			err = errors.Join(err, shard.Close())
		}
		s.count(size, err)
		return nil
	})
	if err != nil {
		return err
	}
	bg.Sleep(ctx, time.Duration(float64(size)/float64(rate)*float64(time.Second)))
	return ctx.Err()
}

// scrubRate is how many bytes are read in a second: what is configured, or so many that
// a pass takes four fifths of its time, 8 MiB at least.
func scrubRate(configured int64, u store.Usage, every time.Duration) int64 {
	if configured > 0 {
		return configured
	}
	return max(leastScrub, int64(float64(u.Used)*1.25/every.Seconds()))
}

func (s *Scrubber) count(size int64, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case err == nil:
		s.mark.Shards, s.mark.Bytes = s.mark.Shards+1, s.mark.Bytes+size
	case errors.Is(err, store.ErrCorrupt), errors.Is(err, store.ErrNotFound):
		s.mark.Shards, s.mark.Bytes, s.mark.Bad = s.mark.Shards+1, s.mark.Bytes+size, s.mark.Bad+1
	default:
		s.mark.Skipped++
	}
}

// Status says how far it is, from the mark if no pass has gone on since the start. While
// the volume is not there nothing is known.
func (s *Scrubber) Status(ctx context.Context) ScrubStatus {
	if err := s.recall(ctx); err != nil && !errors.Is(err, store.ErrPaused) {
		s.Log.Debug("cannot read the scrub's saved progress", "error", err)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.mark.ScrubStatus
}
