package usage

import (
	"time"

	"holdfast/internal/ident"
)

// maxRows limits the vaults that have a row of their own in one month.
const maxRows = 16384

// others is the key of the row for all vaults that have none of their own.
var others ident.CID

// Flow is payload, in bytes.
type Flow struct{ Received, Sent int64 }

func (f Flow) plus(g Flow) Flow { return Flow{f.Received + g.Received, f.Sent + g.Sent} }

// Moved is payload by its purpose. Owner is that of backups and restores.
type Moved struct{ Owner, Repair, Audit Flow }

// Total adds all purposes.
func (m Moved) Total() Flow { return m.Owner.plus(m.Repair).plus(m.Audit) }

func (m Moved) plus(o Moved) Moved {
	return Moved{m.Owner.plus(o.Owner), m.Repair.plus(o.Repair), m.Audit.plus(o.Audit)}
}

// figures are what is kept of one vault in one month.
type figures struct {
	Stored, Peak int64
	ByteSeconds  float64 // Stored, summed over time; a terabyte for a month nearly fills an int64
	Moved        Moved
}

// sheet is one month. Storage has been counted from the month's start to until.
type sheet struct {
	month Month
	until time.Time
	rows  map[ident.CID]figures
}

func newSheet(m Month) *sheet {
	return &sheet{month: m, until: m.start(), rows: map[ident.CID]figures{}}
}

// countTo counts the stored bytes up to a time, or to the month's end. No time is counted twice.
func (s *sheet) countTo(t time.Time) {
	if t.After(s.month.end()) {
		t = s.month.end()
	}
	if !t.After(s.until) {
		return
	}
	seconds := t.Sub(s.until).Seconds()
	for vault, f := range s.rows {
		f.ByteSeconds += float64(f.Stored) * seconds
		s.rows[vault] = f
	}
	s.until = t
}

// stored returns the bytes of each vault that has any.
func (s *sheet) stored() map[ident.CID]int64 {
	all := map[ident.CID]int64{}
	for vault, f := range s.rows {
		if f.Stored > 0 {
			all[vault] = f.Stored
		}
	}
	return all
}

// store sets what every vault has from now on. It is the only way in which a vault gets a row.
func (s *sheet) store(stored map[ident.CID]int64) {
	for vault, f := range s.rows {
		f.Stored = 0
		s.rows[vault] = f
	}
	for vault, bytes := range stored {
		if bytes <= 0 {
			continue
		}
		if _, has := s.rows[vault]; !has && len(s.rows) >= maxRows {
			vault = others
		}
		f := s.rows[vault]
		f.Stored += bytes
		f.Peak = max(f.Peak, f.Stored)
		s.rows[vault] = f
	}
}

func (s *sheet) move(vault ident.CID, m Moved) {
	if _, has := s.rows[vault]; !has {
		vault = others
	}
	f := s.rows[vault]
	f.Moved = f.Moved.plus(m)
	s.rows[vault] = f
}
