package tablestore

import (
	"errors"
	"sync/atomic"
	"time"

	"holdfast/bucket/journal"
	"holdfast/bucket/table"
	"holdfast/store/logs"
)

const (
	intolerant = "the vault's code leaves no margin: writes or restarts stop while as many nodes are away as the vault otherwise survives"
	tight      = "uploads are refused, and little space is left for deletions"
)

// ErrWaits is the trouble of a Store whose commit waits for its turn.
var ErrWaits = errors.New("a commit waits until another holdfast command has finished writing to this vault; a device of its own spares the gateway that")

type counters struct {
	epochs, commits, failures, records, doubtful, lost, takeovers atomic.Uint64

	trouble atomic.Pointer[error]
	changes atomic.Pointer[[]Change]
}

// note remembers what last went wrong, or that all is well, and logs a change.
func (s *Store) note(err error) {
	if was := s.counters.trouble.Swap(&err); err != nil && (was == nil || *was == nil || (*was).Error() != err.Error()) {
		s.log.Warn("the buckets' table has a problem", "error", err)
	}
}

func (s *Store) waits() bool { return s.cfg.Waits != nil && s.cfg.Waits() }

func (s *Store) trouble() error {
	if s.waits() {
		return ErrWaits
	}
	if err := s.counters.trouble.Load(); err != nil {
		return *err
	}
	return nil
}

// State implements table.Store. It is cheap.
func (s *Store) State() table.State {
	e := s.epoch.Load()
	if e == nil {
		why := "the gateway is restarting its journal"
		if err := s.trouble(); err != nil {
			why = err.Error()
		} else if s.reads.Load() {
			why = table.ErrReadOnly.Error()
		}
		return table.State{Stale: true, Why: why, Unsure: !s.follows.Load()}
	}
	if e.ending.Load() {
		return table.State{Stale: true, Why: "the gateway is stopping"}
	}
	refusal := e.journal.Refusal()
	state := table.State{Writable: refusal == nil, Stale: !e.journal.Fresh() || errors.Is(refusal, journal.ErrClosed)}
	state.Unsure, state.Needs, state.OwnStore = state.Stale, e.journal.Needs(), s.terms.Load().OwnStore
	if errors.Is(refusal, logs.ErrFull) {
		state.Why = table.ErrFull.Error()
	} else if state.Stale || !state.Writable {
		state.Why = table.ErrUnavailable.Error()
	}
	if !state.Writable && s.waits() { // no restart begins meanwhile
		state.Why += "; " + ErrWaits.Error()
	}
	return state
}

// Lag says how many bytes of open logs a seat lacks.
type Lag = journal.Lag

// Stats says how a Store is doing. Its counts begin with Open.
type Stats struct {
	table.State
	Trouble error  // of the last commit, restart or look at the holders; may be an *UnheardError
	Full    bool   // uploads are refused for lack of space
	Warning string // about the nodes' room or the vault's code; empty if there is none

	Commit     Commit // the newest of the table; its lane is the writer
	Generation uint64
	Loaded     bool // the table can be read

	Standby   bool     // another process of this device writes
	Changes   []Change // the latest that a standby has seen, its own among them
	OtherKeys bool     // the newest commit was made with other access keys than those of SetKeys

	// These are zero unless the Store writes.
	Uncommitted int64     // bytes, which are neither audited nor repaired yet
	Since       time.Time // of the oldest of them; zero if there are none
	Behind      []Lag

	Records, Commits, CommitFailures, Epochs uint64
	DoubtfulCuts                             uint64
	Losses                                   uint64 // restarts that lacked what this gateway had acknowledged
	CacheHits, DiskHits, CacheMisses         uint64 // in chunks
}

// Stats returns the present numbers.
func (s *Store) Stats() Stats {
	h, c := s.current(), &s.counters
	st := Stats{
		State: s.State(), Trouble: s.trouble(), Commit: h.Commit, Generation: h.Generation,
		Records: c.records.Load(), Commits: c.commits.Load(), CommitFailures: c.failures.Load(), Epochs: c.epochs.Load(),
		DoubtfulCuts: c.doubtful.Load(), Losses: c.lost.Load(), CacheHits: s.cache.hits.Load(), CacheMisses: s.cache.misses.Load(),
		DiskHits: s.cache.diskHits.Load(), Changes: s.changes(), OtherKeys: s.keysDiffer(), Loaded: s.local.usable(),
	}
	st.Standby = st.Stale && errors.Is(st.Trouble, ErrStandby)
	if e := s.epoch.Load(); e != nil {
		j := e.journal.Status()
		st.Records, st.Uncommitted, st.Since, st.Behind = st.Records+j.Records, j.Uncommitted, j.Since, j.Behind
		j.Tight = j.Tight && e.refusesUploads()
		st.Full = j.Tight || errors.Is(e.journal.Refusal(), logs.ErrFull)
		if st.Needs > 0 {
			st.Warning = st.Fullness() + ", and " + st.Shortage()
		} else if j.Tight {
			st.Warning = st.Fullness() + ": " + tight
		} else if !e.seating.Load().Tolerant() {
			st.Warning = intolerant
		}
	}
	return st
}
