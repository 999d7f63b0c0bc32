package tomlfile

import (
	"strings"
	"testing"
)

func TestASyntaxErrorNamesItsOwnLine(t *testing.T) {
	for _, faulty := range []string{"[jobs.x", "b", "b =", "b = /srv", "b = 'open", "b = 1 2", "= 1"} {
		for _, rest := range []string{"\n", "\nc = 3\n"} {
			if _, err := Decode("a = 1\n"+faulty+rest, new(map[string]any)); err == nil || !strings.Contains(err.Error(), "line 2") {
				t.Errorf("%q: %v", faulty+rest, err)
			}
		}
	}
}
