//go:build slow

package nodeconfig

import "testing"

func TestDiskRatesAreTypedAsRatesOrSizes(t *testing.T) {
	for value, want := range map[string]int64{`-1`: -1, `4096`: 4096, `"64MiB"`: 64 << 20, `"100Mb"`: 1e8, `"2MB/s"`: 2e6, `"80Mbit"`: 1e7} {
		c, err := parseConfig("repair_rate = " + value + "\nscrub_rate = " + value)
		if got := [2]int64{c.RepairRate, c.ScrubRate}; err != nil || got != [2]int64{want, want} {
			t.Errorf("%s: %d, %v", value, got, err)
		}
	}
}
