package typed

import (
	"strings"
	"testing"
)

// Only prefixes and line ends change, so no letter of a secret is lost.
func FuzzScanned(f *testing.F) {
	f.Add("phrase: one two vault: bafy network: mainbootstrap: /ip4/On any machine")
	f.Add("vault: bafy network: main name: shop")
	f.Fuzz(func(t *testing.T, text string) {
		if symbology().MatchString(text) || strings.Contains(text, `\n`) {
			return
		}
		if got := Scanned(text); strings.ReplaceAll(got, "\n", "") != strings.ReplaceAll(text, "\n", "") {
			t.Errorf("%q became %q", text, got)
		}
	})
}

func TestScannedKeepsComments(t *testing.T) {
	const list = "# old bootstrap: /ip4/127.0.0.1/tcp/1\n/ip4/127.0.0.1/tcp/2\n"
	if got := Scanned(list); got != list {
		t.Errorf("got %q", got)
	}
}
