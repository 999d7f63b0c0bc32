package streettest

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing/synctest"
	"time"
)

// killStep is how often KillWhen looks whether the moment has come.
const killStep = 20 * time.Millisecond

// KillWhen runs a command of the shop, and ends it as kill -9 does once isDue holds: nothing leaves the machine any
// more, and the user's folders stay as they were. The result of a killed command also has what it printed afterwards.
func (s *Shop) KillWhen(isDue func() bool, command func(context.Context) Result) (_ Result, killed bool) {
	ctx, cancel := context.WithCancel(s.Context())
	defer cancel()
	ended := make(chan Result, 1)
	go func() { ended <- command(ctx) }()
	for due := false; !due; due = isDue() {
		pass(killStep)
		synctest.Wait()
		if len(ended) > 0 {
			return <-ended, false
		}
	}
	return s.kill(cancel, ended), true
}

// Kill ends the gateway as kill -9 does.
func (g *Gateway) Kill() {
	synctest.Wait()
	g.shop.kill(g.cancel, g.ended)
	g.forget()
}

// kill cancels a command while the machine is cut off, and takes back what the command writes meanwhile.
func (s *Shop) kill(cancel context.CancelFunc, ended <-chan Result) Result {
	folders := []string{s.Home().Dir, s.Home().Cache}
	for _, dir := range folders {
		s.street.CopyTree(dir, dir+".killed")
	}
	s.Machine.SetCut(true)
	cancel()
	r := <-ended
	for _, dir := range folders {
		s.street.CopyTree(dir+".killed", dir)
	}
	s.Machine.Reset()
	s.Machine.SetCut(false)
	return r
}

// CopyTree replaces a folder, whose files are all private.
func (s *Street) CopyTree(from, to string) {
	s.Helper()
	s.Must(os.RemoveAll(to))
	s.Must(os.CopyFS(to, os.DirFS(from)))
	s.Must(filepath.WalkDir(to, func(path string, d fs.DirEntry, err error) error {
		if err == nil && d.IsDir() {
			return os.Chmod(path, 0o700)
		}
		return errors.Join(err, os.Chmod(path, 0o600))
	}))
}
