//go:build slow

package peers

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// Whatever the file holds, a node starts.
func TestContacts(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		text      string
		want      []string
		isRefused bool
	}{
		"two":      {text: "a\nb\n", want: []string{"a", "b"}},
		"too many": {text: strings.Repeat("a\n", 2*contactsMost), want: slices.Repeat([]string{"a"}, contactsMost)},
		"too long": {text: strings.Repeat("a", contactsLimit+1), isRefused: true},
	} {
		dir := t.TempDir()
		if err := os.WriteFile(filepath.Join(dir, contactsName), []byte(c.text), 0o600); err != nil {
			t.Fatal(err)
		}
		if got, err := ReadContacts(dir); (err != nil) != c.isRefused || !slices.Equal(got.All, c.want) {
			t.Errorf("%s: %q, %v", name, got.All, err)
		}
	}
	if got, err := ReadContacts(t.TempDir()); err != nil || len(got.All) > 0 {
		t.Errorf("without the file: %q, %v", got.All, err)
	}
}
