//go:build slow

package streettest

import (
	"bytes"
	"net/http"
	"os"
	"slices"
	"testing"
	"time"

	"holdfast/cmd/holdfast/clitest"
	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/virtualnet"
	"holdfast/snapshot"
)

func TestMain(m *testing.M) {
	effort.InMemory()
	os.Exit(m.Run())
}

func TestCommandsAndTheGatewayRunOnLines(t *testing.T) {
	Play(t, 1, func(s *Street) {
		line := virtualnet.Line{Up: 10 * virtualnet.Mbit, Down: 50 * virtualnet.Mbit, Delay: 10 * time.Millisecond}
		shops := s.Found("1GB", slices.Repeat([]virtualnet.Line{line}, 4)...)
		owner, data := shops[0], clitest.Noise(5<<20)
		s.Must(os.Mkdir(owner.Path("files"), 0o700))
		s.Must(os.WriteFile(owner.Path("files", "photo"), data[1<<20:], 0o600))

		made := owner.Run("setup", owner.Path("files"), "--yes", "--no-schedule", "--no-dumps", "--kit", owner.Path("kit.txt"))
		if sent := owner.Machine.Traffic().Up; sent < 4<<20 || made.Took < time.Duration(sent/line.Up)*time.Second {
			s.Errorf("the first backup has sent %d bytes in %v", sent, made.Took)
		}

		gateway := owner.Serve()
		gateway.Do(http.MethodPut, "/films", nil)
		gateway.Do(http.MethodPut, "/films/one", data[:1<<20])
		if !bytes.Equal(gateway.Do(http.MethodGet, "/films/one", nil), data[:1<<20]) {
			s.Error("the object differs")
		}
		gateway.Stop()

		owner.PowerOff()
		shops[1].Machine.SetHangs(true)
		empty := s.Add(line)
		empty.Run("recover", "--phrase-file", owner.Path("kit.txt"), "--target", empty.Path("back"))
		host, err := os.Hostname()
		s.Must(err)
		if got, err := os.ReadFile(empty.Path("back", host, snapshot.PathIn(owner.Path("files", "photo")))); err != nil || !bytes.Equal(got, data[1<<20:]) {
			s.Errorf("the file differs: %v", err)
		}
	})
}
