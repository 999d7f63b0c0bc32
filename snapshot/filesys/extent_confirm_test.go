package filesys

import (
	"bytes"
	"slices"
	"testing"
)

// What a file system calls a hole is one only if it reads as zeros.
func TestConfirmHoles(t *testing.T) {
	const size = 3*HoleRead + 100
	data := make([]byte, size)
	for _, at := range []int{0, HoleRead - 1, 2 * HoleRead, size - 1} {
		data[at] = 1
	}
	all := []int64{0, holeBlock, HoleRead - holeBlock, holeBlock, 2 * HoleRead, holeBlock, 3 * HoleRead, 100}
	for name, c := range map[string]struct{ said, want []int64 }{
		"all a hole": {nil, all},
		"the truth":  {all, all},
		"one piece":  {[]int64{HoleRead, HoleRead}, []int64{0, holeBlock, HoleRead - holeBlock, HoleRead + 2*holeBlock, 3 * HoleRead, 100}},
		"all of it":  {[]int64{0, size}, []int64{0, size}},
	} {
		got, err := ConfirmHoles(bytes.NewReader(data), c.said, size)
		if err != nil || !slices.Equal(got, c.want) {
			t.Errorf("%s: %v, want %v (%v)", name, got, c.want, err)
		}
	}
	// A piece need not begin with a block; what is around it is looked at all the same.
	got, err := ConfirmHoles(bytes.NewReader(data), []int64{5, 7}, size)
	for i := 0; i < len(got); i += 2 {
		clear(data[got[i] : got[i]+got[i+1]])
	}
	if err != nil || len(bytes.Trim(data, "\x00")) > 0 {
		t.Errorf("%v leaves out data, %v", got, err)
	}
}
