//go:build slow

package node

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"holdfast/internal/dev/effort"
	"holdfast/internal/webpage/pagetest"
	"holdfast/ledger/ledgertest"
	"holdfast/node/nodeconfig"
	"holdfast/node/nodetest"
	"holdfast/store/disk"
)

// A person sees in a browser what the node says, live, without a request to anybody
// else; and without the script as well.
func TestPageInBrowser(t *testing.T) {
	effort.Slow(t)
	dir := newNode(t, "one")
	n := start(t, dir, ledgertest.Start)
	defer n.end()
	nodetest.Until(t, "ready", func() bool { return Ready(t.Context(), dir) == nil })
	addr, err := AdminAddr(dir)
	must(t, err)
	home := "http://" + addr + "/"
	b := pagetest.Open(t, home)
	b.Do("open", chromedp.Navigate(home))
	b.Inspect()
	for _, want := range []string{"Node of one", "serving", "Volumes", "Vaults kept here", "None yet"} {
		if text := pagetest.Eval[string](b, "document.body.innerText"); !strings.Contains(text, want) {
			t.Errorf("%q is not in the page: %s", want, text)
		}
	}
	b.Until("bars of no size have none", `document.querySelector("#volumes svg.bar .part").getBoundingClientRect().width === 0`)

	must(t, os.Remove(filepath.Join(dir, nodeconfig.VolumeName, disk.MarkerName)))
	b.Until("the page says that the volume is gone", `document.querySelector("#verdict").innerText.includes("Mount the disk again")`)
	b.Until("in its title as well", `document.title.includes("paused")`)
	b.Inspect()
	b.NoScripts()
	b.Do("open without scripts", chromedp.Navigate(home))
	b.Inspect()
	if text := pagetest.Eval[string](b, "document.body.innerText"); !strings.Contains(text, "Mount the disk again") {
		t.Error(text)
	}
}
