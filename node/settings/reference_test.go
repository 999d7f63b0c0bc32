package settings

import (
	"os"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"holdfast/internal/notify"
)

func TestKeysAreAsDocumented(t *testing.T) {
	// The key of [notify] that only nodes have stands in both tables.
	node := append(keysOf[Config](), "mail-guardians")
	node = slices.Concat(node, keysOf[VolumeConfig](), keysOf[Limit]())
	for _, c := range []struct {
		page, heading string
		keys          []string
	}{
		{"reference/node.md", "node.toml", node},
		{"guides/alarms.md", "Keys", keysOf[notify.Config]()},
	} {
		slices.Sort(c.keys)
		if got, want := documentedKeys(t, c.page, c.heading), slices.Compact(c.keys); !slices.Equal(got, want) {
			t.Errorf("docs/%s has the keys\n%v\nand the program\n%v", c.page, got, want)
		}
	}
}

func keysOf[T any]() (names []string) {
	for _, field := range reflect.VisibleFields(reflect.TypeFor[T]()) {
		if name, _, _ := strings.Cut(field.Tag.Get("toml"), ","); name != "" && name != "-" {
			names = append(names, name)
		}
	}
	return names
}

// documentedKeys returns the keys in the first column of a section's tables, sorted.
func documentedKeys(t *testing.T, page, heading string) (names []string) {
	t.Helper()
	text, err := os.ReadFile("../../docs/" + page)
	if err != nil {
		t.Fatal(err)
	}
	_, section, _ := strings.Cut(string(text), "\n## "+heading)
	section, _, _ = strings.Cut(section, "\n## ")
	code := regexp.MustCompile("`\\[*([\\w.-]+)\\]*`")
	for _, cell := range regexp.MustCompile(`(?m)^\|[^|]*`).FindAllString(section, -1) {
		for _, m := range code.FindAllStringSubmatch(cell, -1) {
			names = append(names, m[1])
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}
