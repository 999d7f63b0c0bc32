package object

import "testing"

func TestPortionReachesTheEndOfARow(t *testing.T) {
	const row = 2*checkAlign + 100
	for range 200 {
		if _, end := portion(row, 0.05); end == row {
			return
		}
	}
	t.Error("the last bytes of a row are never read")
}
