package node

import "testing"

func TestOperatorIsToldOfFullRecords(t *testing.T) {
	t.Parallel()
	for stored, want := range map[float64]int{0: 0, 0.89: 0, 0.9: 1, 1: 1} {
		if got := ofRecords(stored); len(got) != want {
			t.Errorf("%.2f: %v", stored, got)
		}
	}
}
