package usage

import (
	"fmt"
	"iter"
	"maps"
	"math"
	"os"
	"slices"
	"time"

	"holdfast/internal/ident"
)

// Query selects and names the rows of reports.
type Query struct {
	Month Month                        // zero for all
	Label func(vault ident.CID) string // a name for people; optional
	Now   time.Time                    // says which month is still running
}

// Report is one month.
type Report struct {
	Month    Month
	Until    time.Time // up to which storage is counted
	Complete bool      // the month is counted to its end, and no file of it was damaged
	Rows     []Row     // by vault
}

// Row is what one vault has used in one month, in bytes.
type Row struct {
	Vault ident.CID // zero for the sum of all vaults without a row
	Label string

	// Average is over the whole month, or over the counted part of the running month. End is at Report.Until.
	Average, Peak, End int64

	Moved
}

// Reports reads the months of the node in dir one at a time, the oldest first. An error concerns one
// month, comes with what is left of its report, and does not end the sequence.
func Reports(dir string, q Query) iter.Seq2[Report, error] {
	return func(yield func(Report, error) bool) {
		f := folderIn(dir)
		all, err := f.months()
		if err != nil {
			yield(Report{}, fmt.Errorf("read usage: %w", err))
			return
		}
		for _, m := range all {
			if (q.Month == 0 || q.Month == m) && !yield(f.report(m, q)) {
				return
			}
		}
	}
}

func (f folder) report(m Month, q Query) (Report, error) {
	s, err := f.read(m)
	if err != nil {
		return Report{Month: m}, err
	}
	if _, missing := os.Lstat(f.path(m) + damagedSuffix); missing == nil {
		err = fmt.Errorf("%w: %s", ErrDamaged, f.path(m)+damagedSuffix)
	}
	r := Report{Month: m, Until: s.until, Complete: err == nil && s.until.Equal(m.end())}
	over := m.end().Sub(m.start())
	if m == MonthOf(q.Now) {
		over = max(s.until.Sub(m.start()), time.Millisecond)
	}
	for _, vault := range slices.SortedFunc(maps.Keys(s.rows), ident.CID.Compare) {
		of := s.rows[vault]
		row := Row{Vault: vault, Average: int64(math.Round(of.ByteSeconds / over.Seconds())), Peak: of.Peak, End: of.Stored, Moved: of.Moved}
		if q.Label != nil && vault != others {
			row.Label = q.Label(vault)
		}
		r.Rows = append(r.Rows, row)
	}
	return r, err
}
