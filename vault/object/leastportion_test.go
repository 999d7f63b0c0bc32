package object

import "testing"

func TestSmallestFractionReadsSomething(t *testing.T) {
	if off, end := portion(500, 0.001); off != 0 || end != 500 {
		t.Errorf("bytes %d to %d of 500", off, end)
	}
}
