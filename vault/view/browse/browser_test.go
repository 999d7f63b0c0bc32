//go:build slow

package browse

import (
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"holdfast/internal/dev/effort"
	"holdfast/internal/webpage/pagetest"
)

func TestInBrowser(t *testing.T) {
	effort.Slow(t)
	home := serve(t, shop())
	b := pagetest.Open(t, home)
	b.NoScripts()
	shows := func(selector string, texts ...string) {
		t.Helper()
		b.Do("wait for "+selector, chromedp.WaitVisible(chromedp.CSS("main:has(footer) "+selector)))
		b.Inspect()
		page := pagetest.Eval[string](b, "document.body.innerText")
		for _, text := range texts {
			if !strings.Contains(page, text) {
				t.Errorf("%q is not on the page:\n%s", text, page)
			}
		}
	}
	b.Do("open", chromedp.Navigate(home))
	shows("table", "2026-03-02 00:00:00 UTC latest", markup)
	b.Do("type", chromedp.SendKeys(chromedp.CSS("input"), "*.PDF"))
	b.Click("button")
	shows("caption", "/shop/bill.pdf", "8 B", "3 B", "could not read 1")
	b.Click("tbody tr:first-child td a")
	shows("#zip", "damaged/")
	b.Click(`a[href$="/shop"]`)
	shows("th.file", markup, `\xff`, "link to bill.pdf")
	link := pagetest.Eval[string](b, `document.querySelector('a[href$=".html"]').href`)
	if _, body, err := ask("GET", link, ""); err != nil || !strings.HasPrefix(body, "<script>") {
		t.Errorf("%s: %q, %v", link, body, err)
	}
}
