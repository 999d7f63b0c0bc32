//go:build slow

package commandtest

import (
	"testing"
	"time"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/dev/effort"
	"holdfast/testnet/stories/shoptest"
)

func TestRewindTakesNoOtherMachinesFiles(t *testing.T) {
	effort.Slow(t)
	s := shoptest.New(t)
	s.Backup("pos", "config", []byte("first"))
	at := time.Now().Format(time.RFC3339Nano)
	s.On("new")
	s.Run(0, "vault", "join", "--phrase-file", s.Kit, "--device", "new")
	rewind := []string{"restore", "--at", at, "--target", s.Path("out")}
	s.Run(0, rewind...)
	s.Backup("pos", "config", []byte("second"))
	_, errs := s.Run(exit.Usage.Code, rewind...)
	s.Has(errs, "only the first has one", "--device")
	s.Run(0, append(rewind, "--device", cli.Hostname())...)

	s.On("third")
	s.Run(0, "recover", "--phrase-file", s.Kit, "--target", s.Path("all"))
	s.Run(exit.Usage.Code, rewind...)
	_, errs = s.Run(0, append(rewind, "--all-hosts", "--target", s.Path("all"))...)
	s.Has(errs, "an earlier run restored other snapshots")
}
