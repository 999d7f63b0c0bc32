//go:build slow

package paper

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/chromedp/chromedp"

	"holdfast/internal/dev/effort"
	"holdfast/internal/webpage/pagetest"
	"holdfast/vault/guardian"
)

// unreadable lists the recovery words that are broken or cut, and says whether the page is too wide.
const unreadable = `[...document.querySelectorAll(".words li")].filter((li) => {
  const text = document.createRange();
  text.selectNodeContents(li);
  return text.getClientRects().length > 1 || li.scrollWidth > li.clientWidth;
}).map((li) => li.textContent).concat(document.documentElement.scrollWidth > 390 ? ["the page"] : [])`

func TestPagesOnAPhoneInTheDark(t *testing.T) {
	effort.Slow(t)
	k, p := largest(t)
	b, dir := pagetest.Open(t, "file:"), t.TempDir()
	b.Dark()
	for _, tag := range Languages() {
		l, unknown := LoadLanguage(tag)
		kit, noKit := l.KitPage(k, p)
		card, noCard := l.Card(k.Name, placeOf(k), p, 1)
		share, noShare := l.SharePage(guardian.ShareFile{Vault: k.Vault, Network: k.Network, Bootstrap: k.Bootstrap, Share: guardian.Share{Index: 1}}, "Anna", p)
		if err := errors.Join(unknown, noKit, noCard, noShare); err != nil {
			t.Fatal(err)
		}
		for name, page := range map[string][]byte{"kit-" + tag: kit, "card-" + tag: card, "share-" + tag: share} {
			path := filepath.Join(dir, name+".html")
			if err := os.WriteFile(path, page, 0o600); err != nil {
				t.Fatal(err)
			}
			b.Do(name, chromedp.EmulateViewport(390, 800), chromedp.Navigate("file://"+filepath.ToSlash(path)))
			if bad := pagetest.Eval[[]string](b, unreadable); len(bad) > 0 {
				t.Errorf("%s: %q do not fit", name, bad)
			}
			if colour := pagetest.Eval[string](b, "getComputedStyle(document.body).color"); colour == "rgb(0, 0, 0)" {
				t.Errorf("%s is black in the dark", name)
			}
			b.Shoot("paper-" + name)
		}
	}
}
