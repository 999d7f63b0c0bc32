//go:build slow

package web

import (
	"testing"

	"github.com/chromedp/chromedp"

	"holdfast/internal/webpage/pagetest"
)

// lookAtFlows adds the views that the story on real nodes does not come to.
func lookAtFlows(t *testing.T, b *pagetest.Browser, look func(name string, m *machine, path, text string)) {
	away, f := quiet(), quiet(deleteAll())
	away.err = errDead
	busy, her := guarding(t, troubled(), healthy()).serve(), guarding(t, f).serve()
	look("guard-quiet", guarding(t, quiet()).serve(), "guard/Shop/", "Nothing waits")
	look("guard-unreachable", guarding(t, away).serve(), "guard/Shop/", "cannot be checked")
	look("guard-troubled", busy, "guard/Shop/", "wants to")
	look("guard-vaults", busy, "guard", "requests are waiting")
	look("guard-mail", busy, "guard/Shop/mail", "would tell you")
	look("guard-request", her, "guard/Shop/", "wants to")
	b.Do("ask", chromedp.Focus(chromedp.CSS("details.approve summary")), chromedp.KeyEvent("\r"))
	b.Until("the effect is shown", `!!document.body?.innerText.includes("Yours is the last approval")`)
	b.Shoot("guard-approve")
	b.Do("confirm", chromedp.KeyEvent("\t\r"))
	b.Until("it is approved", `!!document.body?.innerText.includes("You have approved the request")`)
}
