//go:build slow

package pagetest

import (
	"fmt"
	"os"
	"path/filepath"

	"github.com/chromedp/chromedp"
)

// Shots is the environment variable that names a folder for pictures of pages.
const Shots = "HOLDFAST_SHOTS"

// Shoot saves the page as NAME-1180.png and NAME-390.png, if Shots is set.
func (b *Browser) Shoot(name string) {
	b.t.Helper()
	dir := os.Getenv(Shots)
	if dir == "" {
		return
	}
	for _, width := range []int64{390, 1180} {
		b.Do("resize", chromedp.EmulateViewport(width, 600))
		png, err := chromedp.Run(b.ctx, chromedp.FullScreenshot(100))
		if err == nil {
			err = os.WriteFile(filepath.Join(dir, fmt.Sprintf("%s-%d.png", name, width)), png, 0o600)
		}
		if err != nil {
			b.t.Fatal(err)
		}
	}
}
