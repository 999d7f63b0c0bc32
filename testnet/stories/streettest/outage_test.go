//go:build slow

package streettest

import (
	"bytes"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"holdfast/cmd/holdfast/clitest"
	"holdfast/internal/dev/alone"
	"holdfast/internal/dev/virtualnet"
	"holdfast/snapshot"
)

// The shop's own node goes on answering while the line is cut.
func TestAShopWaitsOutAnOutage(t *testing.T) {
	alone.Run(t, func() {
		Play(t, 1, func(s *Street) {
			line := virtualnet.Line{Up: 4 * virtualnet.Mbit, Down: 16 * virtualnet.Mbit, Delay: 10 * time.Millisecond}
			owner, data := s.Found("1GB", slices.Repeat([]virtualnet.Line{line}, 5)...)[1], clitest.Noise(12<<20)
			s.Must(os.WriteFile(owner.Path("photo"), data, 0o600))
			owner.Run("vault", "create", "shop", "--yes", "--kit", owner.Path("kit.txt"))

			for _, args := range [][]string{{"backup", owner.Path("photo")}, {"restore", "latest", "--target", owner.Path("back")}} {
				if r := owner.runThroughOutage(20*time.Minute, args...); r.Code != 0 || strings.Contains(r.Err, "does not answer") {
					s.Fatalf("%q exits with %d after %v:\n%s", args, r.Code, r.Took, r.Err)
				}
			}
			if got, err := os.ReadFile(owner.Path("back", snapshot.PathIn(owner.Path("photo")))); err != nil || !bytes.Equal(got, data) {
				s.Errorf("the file differs: %v", err)
			}
		})
	})
}

// runThroughOutage cuts the line once the command has moved two megabytes.
func (s *Shop) runThroughOutage(lasts time.Duration, args ...string) Result {
	moved := func() int64 { return s.Machine.Traffic().Up + s.Machine.Traffic().Down }
	before, ended := moved(), make(chan Result, 1)
	go func() { ended <- s.Try(s.street.Context(), args...) }()
	s.street.Await("the transfer", 50*time.Millisecond, time.Minute, func() bool { return moved() > before+2<<20 })
	s.Machine.SetCut(true)
	time.Sleep(lasts)
	s.Machine.SetCut(false)
	r := <-ended
	if r.Code == 0 && r.Took < lasts {
		s.street.Errorf("%q has ended before the outage did", args)
	}
	return r
}
