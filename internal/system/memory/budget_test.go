package memory

import (
	"os"
	"path/filepath"
	"runtime"
	"testing"
)

const mib = 1 << 20

// machineWith makes a root folder with these files.
func machineWith(t *testing.T, files map[string]string) string {
	t.Helper()
	if runtime.GOOS != "linux" {
		t.Skip("cgroups are those of Linux")
	}
	root := t.TempDir()
	for name, text := range files {
		put(t, root, name, text)
	}
	return root
}

func put(t *testing.T, root, name, text string) {
	t.Helper()
	path := filepath.Join(root, name)
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

const (
	cgroups   = "proc/self/cgroup"
	mountFile = "proc/self/mountinfo"
	mountV2   = "30 25 0:26 / /cg rw,nosuid shared:4 - cgroup2 cgroup2 rw\n"
	mountV1   = "31 25 0:27 / /cpu rw - cgroup cgroup rw,cpu\n32 25 0:28 / /mem rw - cgroup cgroup rw,memory\n"
	endless   = "9223372036854771712\n"
)

func TestLimitOfCgroups(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("only Linux has cgroups")
	}
	for name, c := range map[string]struct {
		files map[string]string
		want  int64
	}{
		"none":                     {nil, 0},
		"v2 endless":               {map[string]string{cgroups: "0::/a\n", mountFile: mountV2, "cg/a/memory.max": "max\n"}, 0},
		"v2 ancestor":              {map[string]string{cgroups: "0::/a/b\n", mountFile: mountV2, "cg/a/b/memory.max": "900\n", "cg/a/memory.max": "300\n", "memory.max": "1\n"}, 300},
		"v2 high":                  {map[string]string{cgroups: "0::/a/b\n", mountFile: mountV2, "cg/a/b/memory.max": "900\n", "cg/a/memory.high": "200\n"}, 200},
		"v2 container":             {map[string]string{cgroups: "0::/\n", mountFile: mountV2, "cg/memory.max": "400\n"}, 400},
		"v2 outside its namespace": {map[string]string{cgroups: "0::/../a\n", mountFile: mountV2, "cg/a/memory.max": "400\n"}, 0},
		"v1 endless":               {map[string]string{cgroups: "4:memory:/a\n", mountFile: mountV1, "mem/a/memory.limit_in_bytes": endless}, 0},
		"v1 beside v2": {map[string]string{
			cgroups: "4:memory:/a/b\n1:cpu:/c\n0::/\n", mountFile: mountV1 + mountV2, "mem/a/b/memory.limit_in_bytes": endless, "mem/a/memory.limit_in_bytes": "500\n",
		}, 500},
		"v1 container with a hidden ancestor": {map[string]string{
			cgroups: "4:memory:/docker/x\n", mountFile: `32 25 0:28 /docker/x /my\040mem ro - cgroup cgroup rw,memory` + "\n",
			"my mem/memory.limit_in_bytes": "800\n", "my mem/memory.stat": "rss 1\nhierarchical_memory_limit 600\n",
		}, 600},
		"nonsense": {map[string]string{cgroups: "x\n::\n", mountFile: " - \n1 2 - cgroup2\n" + mountV2}, 0},
	} {
		if got := ownGroup(machineWith(t, c.files)).limit(); got != c.want {
			t.Errorf("%s: the limit is %d, want %d", name, got, c.want)
		}
	}
}

func TestBudget(t *testing.T) {
	for _, c := range []struct {
		setting        string
		machine, group int64
		want           Budget
		refused        bool
	}{
		{want: Budget{}},
		{machine: 1024 * mib, want: Budget{Found: 1024 * mib, Limit: 1024 * mib, Bytes: 512 * mib}},
		{setting: "auto", machine: 8192 * mib, group: Small, want: Budget{Found: Small, Limit: Small, Bytes: Small}},
		{machine: Small, group: 1024 * mib, want: Budget{Found: Small, Limit: Small, Bytes: Least}},
		{setting: "1 GiB", group: Small, want: Budget{Found: Small, Limit: 1024 * mib, Bytes: 1024 * mib, IsSet: true}},
		{setting: "256", group: Small, want: Budget{Found: Small, Limit: Small, Bytes: Small}, refused: true},
		{setting: "little", refused: true},
	} {
		if got, err := budgetOf(c.setting, c.machine, c.group); got != c.want || (err != nil) != c.refused {
			t.Errorf("%+v: got %+v, %v", c, got, err)
		}
	}
}

// More memory never makes a buffer smaller, and a roomy or unknown budget changes nothing.
func TestSizesGrowWithTheBudget(t *testing.T) {
	for _, s := range [][3]int64{{0, 1, 1}, {1, 2, 4}, {8 * mib, 16 * mib, 1 << 40}} {
		last := s[0]
		for bytes := int64(mib); bytes <= 2*Roomy; bytes += mib {
			got := Budget{Bytes: bytes}.pick(s[0], s[1], s[2])
			if got < last || got > s[2] {
				t.Fatalf("%v: %d within %d MiB follows %d", s, got, bytes/mib, last)
			}
			last = got
		}
		for bytes, want := range map[int64]int64{0: s[2], mib: s[0], Least: s[0], 256e6: s[1], Small: s[1], Roomy: s[2]} {
			if got := (Budget{Bytes: bytes}).pick(s[0], s[1], s[2]); got != want {
				t.Errorf("%v: %d within %d bytes, want %d", s, got, bytes, want)
			}
		}
	}
	for bytes, want := range map[int64]int{0: 64, mib: 2, Small: 2, 2 * Small: 5, Roomy: 64} {
		if got := (Budget{Bytes: bytes}).cores(64); got != want {
			t.Errorf("%d cores within %d bytes, want %d", got, bytes, want)
		}
	}
}
