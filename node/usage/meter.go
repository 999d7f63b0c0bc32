package usage

import (
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"holdfast/internal/ident"
	"holdfast/node/traffic"
)

const (
	// SampleEvery is how often a node calls Sample.
	SampleEvery = time.Minute

	// longestGap is the longest time between two samples that counts as storage. A longer one is
	// more likely a wrong clock than a stopped node.
	longestGap = 93 * 24 * time.Hour

	// A changed sheet is written after one sample for each rowsPerSample rows, an unchanged one after idleSamples.
	rowsPerSample = 2000
	idleSamples   = 60
)

// Reading is what a node sees at one moment.
type Reading struct {
	Now     time.Time
	Trusted bool                // Now is believed; otherwise only the time since the last reading counts
	Stored  map[ident.CID]int64 // bytes by vault; nil if they cannot be read, and the last ones then hold
}

// Meter gathers a node's usage. It is safe for concurrent use, and transfers never wait for its disk.
type Meter struct {
	counting sync.Mutex
	moved    map[ident.CID]Moved // since the last sample

	mu      sync.Mutex
	folder  folder
	sheet   *sheet    // nil before the first sample
	read    time.Time // Now of the last reading
	unsaved int       // samples since the sheet was written
	changed bool      // by more than the passing of time
}

// NewMeter returns the meter of the node in dir. It reads nothing before the first sample.
func NewMeter(dir string) *Meter {
	return &Meter{folder: folderIn(dir), moved: map[ident.CID]Moved{}}
}

// Add implements traffic.Tally.
func (m *Meter) Add(vault ident.CID, c traffic.Class, received, sent int64) {
	var more Moved
	switch f := (Flow{received, sent}); c {
	case traffic.ClassRepair:
		more.Repair = f
	case traffic.ClassAudit:
		more.Audit = f
	default:
		more.Owner = f
	}
	m.counting.Lock()
	defer m.counting.Unlock()
	if _, has := m.moved[vault]; !has && len(m.moved) >= 2*maxRows {
		vault = others
	}
	m.moved[vault] = m.moved[vault].plus(more)
}

// Sample takes a reading in, and writes the month's file when that is due. After an error the
// figures stay in memory for the next call.
func (m *Meter) Sample(r Reading) error { return m.sample(r, false) }

// Save is Sample that always writes.
func (m *Meter) Save(r Reading) error { return m.sample(r, true) }

func (m *Meter) sample(r Reading, save bool) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if err := m.advance(r); err != nil {
		return fmt.Errorf("count usage: %w", err)
	}
	if r.Stored != nil && !maps.Equal(r.Stored, m.sheet.stored()) {
		m.sheet.store(r.Stored)
		m.changed = true
	}
	m.counting.Lock()
	moved := m.moved
	m.moved = map[ident.CID]Moved{}
	m.counting.Unlock()
	for vault, more := range moved {
		m.sheet.move(vault, more)
		m.changed = true
	}
	m.unsaved++
	if due := m.changed && m.unsaved*rowsPerSample >= len(m.sheet.rows); !save && !due && m.unsaved < idleSamples {
		return nil
	}
	if err := m.folder.write(m.sheet); err != nil {
		return fmt.Errorf("save usage: %w", err)
	}
	m.unsaved, m.changed = 0, false
	return nil
}

// advance counts storage up to the time of a reading, and leaves that month's sheet open.
func (m *Meter) advance(r Reading) error {
	if m.sheet == nil {
		if err := m.resume(r.Now); err != nil {
			return err
		}
	}
	at := r.Now.UTC().Truncate(time.Millisecond) // as the file has it, and without the monotonic clock
	if !r.Trusted || !plausible(at) {
		at = m.sheet.until.Add(min(max(r.Now.Sub(m.read), 0), 2*SampleEvery))
	}
	m.read = r.Now
	if MonthOf(at) < m.sheet.month || at.Sub(m.sheet.until) > longestGap {
		return m.turn(MonthOf(at), at)
	}
	for m.sheet.countTo(at); m.sheet.month < MonthOf(at); m.sheet.countTo(at) {
		if err := m.turn(m.sheet.month+1, m.sheet.month.end()); err != nil {
			return err
		}
	}
	return nil
}

// plausible reports whether a time can be today's: a machine without a clock battery starts in 1970.
func plausible(t time.Time) bool { return t.Year() >= 2020 && t.Year() < 9999 }

// resume opens the newest month that is not in the future; if all are, the newest.
func (m *Meter) resume(now time.Time) error {
	all, err := m.folder.months()
	if err != nil {
		return err
	}
	month := MonthOf(now)
	if past, _ := slices.BinarySearch(all, month+1); past > 0 {
		month = all[past-1]
	} else if len(all) > 0 {
		month = all[len(all)-1]
	}
	s, err := m.folder.open(month)
	if err != nil {
		return err
	}
	if len(s.rows) == 0 && month == MonthOf(now) {
		s.countTo(now.UTC().Truncate(time.Millisecond))
	}
	m.sheet, m.read = s, now
	return m.folder.tidy(month)
}

// turn writes the open sheet, and opens that of another month, in which the stored bytes count from a time on.
func (m *Meter) turn(month Month, from time.Time) error {
	if err := m.folder.write(m.sheet); err != nil {
		return err
	}
	next, err := m.folder.open(month)
	if err != nil {
		return err
	}
	if from.After(next.until) {
		next.until = from
	}
	next.store(m.sheet.stored())
	m.sheet, m.changed = next, true
	return m.folder.tidy(month)
}
