//go:build slow

package nodeconfig

import (
	"errors"
	"reflect"
	"testing"
	"time"
)

func TestRate(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]Rate{
		"20MiB": 20 << 20, "20 MiB": 20 << 20, "1GiB": 1 << 30, "64KiB": 64 << 10, "500KB": 500_000, "1MB": 1e6,
		"100Mbit": 12_500_000, "1Gbit": 125_000_000, "800kbit": 100_000, "65536": 65536, "0": 0, "1.5MiB": 3 << 19,
		"20MiB/s": 20 << 20, "20 mib": 20 << 20, "100 Mbit/s": 12_500_000, "100Mbps": 12_500_000, "10 MBps": 1e7, "20Mo": 2e7, "1,5 MiB": 3 << 19,
	} {
		var r Rate
		if err := r.UnmarshalText([]byte(text)); err != nil || r != want {
			t.Errorf("%q: %d, %v; want %d", text, r, err, want)
		}
		p, err := r.MarshalText()
		var again Rate
		if err := errors.Join(err, again.UnmarshalText(p)); err != nil || again != r {
			t.Errorf("%q is written %q and read %d, %v", text, p, again, err)
		}
	}
	for _, text := range []string{"", "MiB", "fast", "-1", "NaN", "Inf", "1e300GiB", "100Mb", "100Mb/s", "1.500 MB"} {
		if err := new(Rate).UnmarshalText([]byte(text)); err == nil {
			t.Errorf("%q is a rate", text)
		}
	}
}

// What node.toml may say of volumes and limits, and what comes back of it.
func TestVolumesInConfig(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	good := VolumeConfig{Name: "two", Path: "/mnt/two", Capacity: 1 << 40, ID: "0102030405060708090a0b0c0d0e0f10"}
	c := goodConfig()
	c.Volumes = []VolumeConfig{{Name: MainVolume, State: VolumeDraining}, good}
	c.Limits = []Limit{{From: "07:00", To: "22:00", Up: 20 << 20, Down: 1 << 20}, {Down: 12_500_000}}
	must(t, WriteConfig(dir, c))
	if got, err := ReadConfig(dir); err != nil || !reflect.DeepEqual(got, c) {
		t.Errorf("%+v, %v", got, err)
	}
	if n := c.total(); n != c.Capacity+1<<40 {
		t.Errorf("%d offered", n)
	}
	if v := c.AllVolumes(); len(v) != 2 || v[0].Name != MainVolume || v[0].State != VolumeDraining || v[0].Capacity != c.Capacity || v[1] != good {
		t.Errorf("%+v", v)
	}
	edit := func(f func(v *VolumeConfig)) []VolumeConfig {
		v := good
		f(&v)
		return []VolumeConfig{v}
	}
	other := good
	other.Name, other.ID = "three", "1102030405060708090a0b0c0d0e0f10"
	for what, bad := range map[string]func(c *Config){
		"no name":             func(c *Config) { c.Volumes = edit(func(v *VolumeConfig) { v.Name = "" }) },
		"a name in capitals":  func(c *Config) { c.Volumes = edit(func(v *VolumeConfig) { v.Name = "Two" }) },
		"a relative path":     func(c *Config) { c.Volumes = edit(func(v *VolumeConfig) { v.Path = "two" }) },
		"more than any disk":  func(c *Config) { c.Volumes = edit(func(v *VolumeConfig) { v.Capacity = MaxCapacity + 1 }) },
		"no capacity":         func(c *Config) { c.Volumes = edit(func(v *VolumeConfig) { v.Capacity = 0 }) },
		"a short ID":          func(c *Config) { c.Volumes = edit(func(v *VolumeConfig) { v.ID = "01" }) },
		"an unknown state":    func(c *Config) { c.Volumes = edit(func(v *VolumeConfig) { v.State = "idle" }) },
		"two of one path":     func(c *Config) { c.Volumes = []VolumeConfig{good, other} },
		"a path for main":     func(c *Config) { c.Volumes = []VolumeConfig{{Name: MainVolume, Path: "/mnt"}} },
		"main paused":         func(c *Config) { c.Volumes = []VolumeConfig{{Name: MainVolume, State: VolumePaused}} },
		"too many":            func(c *Config) { c.Volumes = make([]VolumeConfig, MaxVolumes+1) },
		"from without to":     func(c *Config) { c.Limits = []Limit{{From: "07:00", Up: 1 << 20}} },
		"no hour":             func(c *Config) { c.Limits = []Limit{{From: "7:00", To: "25:00", Up: 1 << 20}} },
		"a limit of nothing":  func(c *Config) { c.Limits = []Limit{{From: "07:00", To: "08:00"}} },
		"too slow":            func(c *Config) { c.Limits = []Limit{{Up: LeastRate - 1}} },
		"more than the limit": func(c *Config) { c.Limits = make([]Limit, MaxLimits+1) },
	} {
		c := goodConfig()
		bad(&c)
		if err := c.Validate(); !errors.Is(err, ErrConfig) {
			t.Errorf("%s: %v", what, err)
		}
	}
}

func TestLimitTakesOrdinaryTimes(t *testing.T) {
	for _, times := range []string{"from = '7:00'\nto = '10 pm'", "from = 07:00:00\nto = '24:00'"} {
		c, err := parseConfig("[[limit]]\nup = '2MB'\n" + times)
		if err != nil || checkBandwidth(c.Limits) != nil {
			t.Fatalf("%q: %v", times, err)
		}
		if seven := time.Date(2027, 1, 1, 7, 0, 0, 0, time.UTC); !c.Limits[0].AppliesAt(seven) || c.Limits[0].AppliesAt(seven.Add(-time.Minute)) {
			t.Errorf("%q does not begin at seven", times)
		}
	}
}
