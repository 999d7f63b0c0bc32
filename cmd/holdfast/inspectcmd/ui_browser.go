package inspectcmd

import (
	"html"
	"os/exec"
	"path/filepath"
	"runtime"

	"holdfast/internal/system/linkguard"
)

// openBrowser shows an address in the user's browser. Other users can read the arguments of a process, so the
// browser gets the name of a private file that leads there. Remove deletes that file, and is never nil.
func openBrowser(url string) (remove func(), err error) {
	dir, err := linkguard.MkdirTemp("", "holdfast-ui-")
	if err != nil {
		return func() {}, err
	}
	remove = func() { _ = linkguard.RemoveAll(dir) } // the secret in it ends with this process
	file, to := filepath.Join(dir, "holdfast.html"), html.EscapeString(url)
	page := `<!DOCTYPE html><meta charset="utf-8"><meta http-equiv="refresh" content="0;url=` + to + `"><title>holdfast</title><a href="` + to + `">holdfast</a>`
	if err := linkguard.WriteFile(file, []byte(page), 0o600); err != nil {
		return remove, err
	}
	c := exec.Command("xdg-open", file)
	switch runtime.GOOS {
	case "darwin":
		c = exec.Command("open", file)
	case "windows":
		c = exec.Command("rundll32", "url.dll,FileProtocolHandler", file)
	}
	if err := c.Start(); err != nil {
		return remove, err
	}
	return remove, c.Process.Release() // it may be the browser itself, which outlives this program
}
