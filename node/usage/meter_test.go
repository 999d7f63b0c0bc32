//go:build slow

package usage

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"os"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/node/traffic"
)

const day = 24 * time.Hour

var (
	shop  = ident.SumDagCBOR([]byte("shop"))
	april = time.Date(2027, 4, 1, 0, 0, 0, 0, time.UTC) // has 30 days
)

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func holds(at time.Time, bytes int64) Reading {
	return Reading{Now: at, Trusted: true, Stored: map[ident.CID]int64{shop: bytes}}
}

func reports(t *testing.T, dir string, now time.Time) (all []Report) {
	t.Helper()
	for r, err := range Reports(dir, Query{Now: now}) {
		must(t, err)
		all = append(all, r)
	}
	return all
}

// Each reading is taken by a new meter, as after a kill.
func TestAverageAcrossRestartsAndMonths(t *testing.T) {
	dir, june := t.TempDir(), april.AddDate(0, 2, 10)
	for _, r := range []Reading{holds(april.Add(10*day), 900), holds(april.Add(20*day), 300), {Now: june, Trusted: true}} {
		m := NewMeter(dir)
		m.Add(shop, traffic.ClassPut, 7, 0)
		m.Add(shop, traffic.ClassRepair, 1, 2)
		m.Add(shop, traffic.ClassAudit, 0, 3)
		must(t, m.Sample(r))
	}
	once := Moved{Flow{7, 0}, Flow{1, 2}, Flow{0, 3}}
	want := []Row{{shop, "", 400, 900, 300, once.plus(once)}, {shop, "", 300, 300, 300, Moved{}}, {shop, "", 300, 300, 300, once}}
	got := reports(t, dir, june)
	if len(got) != len(want) {
		t.Fatalf("%+v", got)
	}
	for i, r := range got {
		if len(r.Rows) != 1 || r.Rows[0] != want[i] || r.Complete != (i < 2) || r.Month != MonthOf(april)+Month(i) {
			t.Errorf("%s: %+v", r.Month, r)
		}
	}
}

func TestWrongClocksCountNothingTwice(t *testing.T) {
	for _, trusted := range []bool{false, true} {
		for _, jump := range []time.Duration{-5 * day, -40 * day, 3650 * day, -57 * 365 * day} {
			dir := t.TempDir()
			m, wrong := NewMeter(dir), holds(april.Add(10*day+jump), 600)
			wrong.Trusted = trusted
			for _, r := range []Reading{holds(april, 600), holds(april.Add(10*day), 600), wrong, holds(april.Add(10*day), 600), holds(april.Add(30*day), 600)} {
				must(t, m.Save(r))
			}
			for _, r := range reports(t, dir, april.Add(40*day)) {
				if is := r.Month == MonthOf(april); is && r.Rows[0].Average != 600 || !trusted && !is && r.Month != MonthOf(april)+1 {
					t.Errorf("trusted %v, jump %v: %+v", trusted, jump, r)
				}
			}
		}
	}
}

func TestRowsAreBounded(t *testing.T) {
	dir, stored := t.TempDir(), map[ident.CID]int64{}
	m := NewMeter(dir)
	for i := range 2*maxRows + 9 {
		vault := ident.SumDagCBOR(fmt.Append(nil, i))
		m.Add(vault, traffic.ClassPut, 1, 0)
		stored[vault] = 1
	}
	if len(m.moved) > 2*maxRows+1 {
		t.Errorf("%d counters", len(m.moved))
	}
	must(t, m.Save(holds(april, 0)))
	if rows := reports(t, dir, april)[0].Rows; len(rows) != 1 || rows[0].Vault != others || rows[0].Total().Received != 2*maxRows+9 {
		t.Fatalf("vaults that store nothing have %d rows", len(rows))
	}
	must(t, m.Save(Reading{Now: april, Trusted: true, Stored: stored}))
	rows, sum := reports(t, dir, april)[0].Rows, 0
	for _, r := range rows {
		sum += int(r.End)
	}
	if len(rows) > maxRows+1 || sum != len(stored) {
		t.Errorf("%d rows with %d bytes", len(rows), sum)
	}
}

func TestOldMonthsAreRemoved(t *testing.T) {
	f := folderIn(t.TempDir())
	must(t, os.Mkdir(string(f), 0o700))
	for i := range Month(keptMonths + 2) {
		must(t, os.WriteFile(f.path(MonthOf(april)+i), nil, 0o600))
	}
	must(t, f.tidy(0))
	if all, _ := f.months(); len(all) != keptMonths || all[0] != MonthOf(april)+2 {
		t.Error(all)
	}
}

func TestDamageCostsOneMonthAndIsReported(t *testing.T) {
	dir, may := t.TempDir(), april.Add(35*day)
	m := NewMeter(dir)
	must(t, m.Save(holds(april, 5)))
	must(t, m.Save(holds(may, 5)))
	path := folderIn(dir).path(MonthOf(may))
	p, err := os.ReadFile(path)
	must(t, err)
	p[len(p)/2] ^= 1
	must(t, os.WriteFile(path, p, 0o600))
	for rows := range 2 { // before and after the node has started again
		months := 0
		for r, err := range Reports(dir, Query{Now: may}) {
			months++
			if hit := r.Month == MonthOf(may); hit != errors.Is(err, ErrDamaged) || hit && len(r.Rows) != rows || !hit && r.Rows[0].Average != 5 {
				t.Errorf("%+v, %v", r, err)
			}
		}
		if months != 2 {
			t.Errorf("%d months", months)
		}
		must(t, NewMeter(dir).Save(holds(may, 5)))
	}
}

// What decodes is written and read again as the same rows.
func FuzzDecode(f *testing.F) {
	s := newSheet(MonthOf(april))
	s.store(map[ident.CID]int64{shop: 5, others: 1})
	p, err := s.encode()
	must(f, err)
	f.Add(p[:len(p)-crc32.Size])
	f.Fuzz(func(t *testing.T, p []byte) {
		first, err := decode(s.month, binary.BigEndian.AppendUint32(p[:len(p):len(p)], crc32.ChecksumIEEE(p)))
		if err != nil {
			return
		}
		p, err = first.encode()
		must(t, err)
		if again, err := decode(s.month, p); err != nil || len(again.rows) != len(first.rows) || !again.until.Equal(first.until) {
			t.Error(again, err)
		}
	})
}
