package ledger_test

import (
	"testing"
	"time"

	"holdfast/ledger"
)

func TestAgreedOffset(t *testing.T) {
	const m, h, year = time.Minute, time.Hour, 365 * 24 * time.Hour
	for _, c := range []struct {
		ahead []time.Duration
		want  time.Duration
	}{
		{nil, 0},
		{[]time.Duration{2 * h}, 2 * h},
		{[]time.Duration{9 * m, 9 * m, 9 * m}, 0},
		{[]time.Duration{2 * h, 2*h + time.Second, 2*h + 2*time.Second}, 2*h + time.Second},
		{[]time.Duration{-2 * h, -2 * h, -2*h - m, -2*h - m}, -2 * h},
		// One of two, and two of four, may be wrong themselves.
		{[]time.Duration{0, 30 * year}, 0},
		{[]time.Duration{-30 * year, 0}, 0},
		{[]time.Duration{0, 0, 2 * h, 2 * h}, 0},
		{[]time.Duration{-year, -year, year, year}, 0},
		// A liar beside three that agree changes nothing.
		{[]time.Duration{30 * year, 2 * h, 2 * h, 2 * h}, 2 * h},
		{[]time.Duration{-30 * year, 2 * h, 2 * h, 2 * h}, 2 * h},
		{[]time.Duration{30 * year, 0, 0, 0}, 0},
	} {
		if got := ledger.AgreedOffset(c.ahead); got != c.want {
			t.Errorf("%v: %v, want %v", c.ahead, got, c.want)
		}
	}
}

func TestVouchedOffset(t *testing.T) {
	const h, year = time.Hour, 365 * 24 * time.Hour
	for _, c := range []struct {
		ahead  []time.Duration
		faults int
		want   time.Duration
	}{
		{nil, 1, 0},
		{[]time.Duration{2 * h}, 0, 2 * h},
		{[]time.Duration{year}, 1, 0},
		{[]time.Duration{-year}, 1, 0},
		{[]time.Duration{2 * h, year}, 1, 2 * h},
		{[]time.Duration{0, year, year}, 2, 0},
		{[]time.Duration{2 * h, year, year}, 2, 2 * h},
		{[]time.Duration{-2 * h, -year, -year}, 2, -2 * h},
	} {
		if got := ledger.VouchedOffset(c.ahead, c.faults); got != c.want {
			t.Errorf("%v with %d liars: %v, want %v", c.ahead, c.faults, got, c.want)
		}
	}
}
