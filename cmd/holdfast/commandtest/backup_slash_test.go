//go:build slow && unix

package commandtest

import (
	"errors"
	"os"
	"strings"
	"testing"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/clitest"
	"holdfast/cmd/holdfast/root"
)

// Links that find has listed stay links, unless they or their folder are also named with a final slash.
func TestListWithFinalSlash(t *testing.T) {
	t.Chdir(t.TempDir())
	t.Setenv(cli.EnvHome, t.TempDir())
	if err := errors.Join(os.Mkdir("shop", 0o700), os.MkdirAll("web/cache/x/y", 0o700), os.WriteFile("shop/a", []byte("a"), 0o600), os.Symlink("nowhere", "shop/lock")); err != nil {
		t.Fatal(err)
	}
	for list, want := range map[string]int{
		"shop\nshop/a\nshop/lock\n":     0,
		"shop/\nshop/a\nshop/lock\n":    3,
		"shop/lock\x00shop/\x00":        3,
		"shop/\x00shop/lock\x00":        3,
		"shop/\nshop/lock\n":            3, // a person names the link for its target
		"shop\x00shop/lock/\x00":        3,
		"shop\nweb\nweb/cache/x\n":      0, // find has filtered its list
		"shop\nweb/cache/x\n":           3,
		"shop\nshop/lock\nshop/lock/\n": 3,
	} {
		a, _, errs := clitest.New()
		a.In = strings.NewReader(list)
		if got := root.Execute(t.Context(), []string{"backup", "--dry-run", "--exclude", "cache/**", "--files-from", "-"}, a); got != want {
			t.Errorf("%q: exit %d, want %d: %s", list, got, want, errs)
		}
	}
}
