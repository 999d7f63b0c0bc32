//go:build slow

package nodeconfig

import (
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"pgregory.net/rapid"

	_ "holdfast/internal/dev/seeded"
)

const ownText = `# only at night, or Mr Keller complains
network = "test-net"   # the shop's
capacity = "1GB"  # half of the disk
zone = 'rack # 1'
listen = [
  "/ip4/127.0.0.1/tcp/0", # at home
]

# the old disk
[[volume]]
name = "two"
path = "/mnt/two"
id = "0102030405060708090a0b0c0d0e0f10"
capacity = 1000000000 # all of it

# so that the till can pay
[[limit]]
from = "07:00"
to = "22:00"
up = "20MiB"
`

// What a person has written stays, but for what a command changes.
func TestOwnTextStays(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	path := filepath.Join(dir, ConfigName)
	must(t, os.WriteFile(path, []byte(ownText), 0o600))
	third := VolumeConfig{Name: "three", Path: "/mnt/three", Capacity: 1 << 30, ID: "1102030405060708090a0b0c0d0e0f10"}
	for _, step := range []struct {
		change   func(c *Config) error
		from, to string
	}{
		{func(*Config) error { return nil }, "", ""},
		{func(c *Config) error {
			return c.ChangeVolume(VolumeChange{Do: VolumeResize, Name: "main", Capacity: 2e9})
		}, `"1GB"`, "2000000000"},
		{func(c *Config) error { return c.ChangeVolume(VolumeChange{Do: VolumeDrain, Name: "two"}) }, "# all of it\n", "# all of it\nstate = \"draining\"\n"},
		{func(c *Config) error { return c.ChangeVolume(VolumeChange{Do: VolumeResume, Name: "two"}) }, "state = \"draining\"\n", ""},
		{func(c *Config) error { c.SetVolume(third); return nil }, "up = \"20MiB\"\n", "up = \"20MiB\"\n\n[[volume]]\nname = \"three\"\npath = \"/mnt/three\"\ncapacity = 1073741824\nid = \"1102030405060708090a0b0c0d0e0f10\"\n"},
		{func(c *Config) error { c.DropVolume("two"); return nil }, ownText[strings.Index(ownText, "# the old"):strings.Index(ownText, "# so that")], ""},
	} {
		old, err := os.ReadFile(path)
		must(t, err)
		want, err := changeConfig(dir, step.change)
		must(t, err)
		text, err := os.ReadFile(path)
		must(t, err)
		if string(text) != strings.Replace(string(old), step.from, step.to, 1) {
			t.Errorf("%q to %q:\n%s", step.from, step.to, text)
		}
		if got, err := ReadConfig(dir); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%+v, %v; want %+v", got, err, want)
		}
	}
}

// Whatever the old text is, the new one says what it has to, and a comment beside a key is not lost: but for those
// of a volume that has gone.
func TestMergedTextIsRight(t *testing.T) {
	t.Parallel()
	lines := append(strings.SplitAfter(ownText, "\n"), "network = \"n\"\n", "capacity = 5_000_000_000\n", "volume = []\n", "x = \"\"\"\n", "capacity = {}\n")
	rapid.Check(t, func(t *rapid.T) {
		old := ""
		for range rapid.IntRange(0, 30).Draw(t, "lines") {
			old += rapid.SampledFrom(lines).Draw(t, "line")
		}
		want := goodConfig()
		want.Capacity = rapid.Int64Range(1, 1<<40).Draw(t, "capacity")
		text, err := changedText(old, want)
		if err != nil {
			t.Fatal(err)
		}
		if got, err := parseConfig(text); err != nil || !reflect.DeepEqual(got, want) {
			t.Fatalf("%+v, %v", got, err)
		}
		for _, comment := range []string{"the shop's", "half of the disk", "at home"} {
			if stays := strings.Join(tablesOf(old)[0].lines, "\n"); strings.Contains(stays, comment) && !strings.Contains(text, comment) {
				t.Fatalf("%q is lost:\n%s", comment, text)
			}
		}
	})
}

// A list of volumes that is written in another way is written anew, and stays as a comment.
func TestOtherFormsOfVolumes(t *testing.T) {
	t.Parallel()
	old := "network = \"n\"\nlisten = [\"/ip4/127.0.0.1/tcp/1\"]\ncapacity = 100000000\nvolume = [{name = \"two\", path = \"/mnt/two\", capacity = \"1GB\", id = \"0102030405060708090a0b0c0d0e0f10\"}] # Keller's\n"
	c, err := parseConfig(old)
	must(t, err)
	c.DropVolume("two")
	text, err := changedText(old, c)
	must(t, err)
	if got, err := parseConfig(text); err != nil || len(got.Volumes) != 0 || !strings.Contains(text, "Keller's") {
		t.Errorf("%+v, %v\n%s", got, err, text)
	}
}
