package typed

import (
	"testing"
	"time"
)

// A disk's rate takes every size and every rate, and each with its own meaning.
func FuzzRates(f *testing.F) {
	for _, text := range []string{"64MiB", "100Mb", "100Mbit", "2MB/s", "10 Mbps", "0", "-1", "1.500GB"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		disk, refused := ParseDiskRate(text)
		size, noSize := ParseSize(text)
		rate, noRate := ParseRate(text)
		if noSize == nil && disk != int64(size) {
			t.Errorf("%q is the size %d, and the disk's rate %d", text, size, disk)
		}
		if noRate == nil && disk != rate {
			t.Errorf("%q is the rate %d, and the disk's rate %d", text, rate, disk)
		}
		if isNeither := noSize != nil && noRate != nil; isNeither != (refused != nil) {
			t.Errorf("%q: %v; as a size: %v; as a rate: %v", text, refused, noSize, noRate)
		}
	})
}

// Where m is minutes, Go's syntax has Go's meaning, and no duration is negative.
func FuzzMinutesAsGo(f *testing.F) {
	for _, text := range []string{"5m3h", "1.500h", "1h.5m", "1s5m", "-0s", "-5m", "90min"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		got, err := ParseDuration(text, Minutes)
		want, notGo := time.ParseDuration(text)
		if notGo != nil {
			return
		}
		if (err != nil) != (want < 0) || got != max(want, 0) {
			t.Errorf("%q: %v, %v; Go reads %v", text, got, err, want)
		}
	})
}
