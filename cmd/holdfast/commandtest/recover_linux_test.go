//go:build slow

package commandtest

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/clitest"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/root"
	"holdfast/internal/dev/effort"
	"holdfast/testnet/stories/shoptest"
	"holdfast/vault/restore"
)

// withSystem runs the scenarios of TestWorstDay that need a terminal, a disk or a process.
func withSystem(s *shoptest.Shop, t *testing.T, film []byte) {
	for name, scenario := range map[string]func(*shoptest.Shop, *testing.T, []byte){
		"terminal": recoverOnTerminal, "full target": recoverIntoFullDisk, "kill": recoverKilled,
		"typed phrase": pointerOnTerminal,
	} {
		t.Run(name, func(t *testing.T) {
			effort.Slow(t)
			scenario(s.In(t), t, film)
		})
	}
}

func recoverKilled(s *shoptest.Shop, _ *testing.T, film []byte) {
	target := s.TempDir()
	args := []string{"recover", "--phrase-file", s.Kit, "--target", target, "--first", "*.sql"}
	cmd := exec.CommandContext(s.Context(), "holdfast", append(args, "--limit-download", "200KB")...)
	out, err := cmd.StdoutPipe()
	s.Must(err)
	s.Must(cmd.Start())
	for lines := bufio.NewScanner(out); lines.Scan() && !strings.Contains(lines.Text(), "host web"); {
	}
	s.Must(cmd.Process.Kill())
	if cmd.Wait() == nil || s.Restored(target, "web", "film") != nil || s.Restored(target, "db", "shop.sql") == nil {
		s.Fatal("it was not killed between the first file and the film")
	}
	s.Run(0, args...)
	s.Has(s.Read(filepath.Join(target, restore.ReportName)), `"states":{"restored":1,"unchanged":1}`)
	if !bytes.Equal(s.Restored(target, "web", "film"), film) {
		s.Error("the film differs")
	}
}

func recoverIntoFullDisk(s *shoptest.Shop, t *testing.T, film []byte) {
	target := s.TempDir()
	if err := unix.Mount("tmpfs", target, "tmpfs", 0, "size=1m"); err != nil {
		t.Skip(err)
	}
	defer unix.Unmount(target, unix.MNT_DETACH)
	args := []string{"recover", "--phrase-file", s.Kit, "--target", target, "--first", "*.sql", "--partial"}
	s.Run(exit.Full.Code, args...)
	if s.Restored(target, "web", "film") != nil || s.Restored(target, "db", "shop.sql") == nil {
		s.Error("half a film, or no first file")
	}
	s.Must(unix.Mount("tmpfs", target, "tmpfs", unix.MS_REMOUNT, "size=16m"))
	s.Run(0, args...)
	if !bytes.Equal(s.Restored(target, "web", "film"), film) {
		s.Error("the film differs")
	}
}

// The words come in two lines with a correction, and then the address is asked for.
func recoverOnTerminal(s *shoptest.Shop, t *testing.T, _ []byte) {
	_, phrase, _ := strings.Cut(s.Read(s.Kit), "phrase: ")
	words := strings.Fields(phrase)[:24]
	screen, program := clitest.NewTerminal(t)
	code := make(chan int, 1)
	go func() {
		code <- root.Execute(t.Context(), []string{"recover"}, &cli.App{In: program, Out: io.Discard, Err: program})
		program.Close()
	}()
	r, shown := bufio.NewReader(screen), ""
	for _, step := range [][2]string{
		{"(nothing is shown):", "oops\x15" + strings.Join(words[:12], " ") + "x\x7f\r"},
		{"12 words so far", strings.Join(words[12:], " ") + "\r"},
		{"from 1 to 4:", "4\r"},
		{"of a pointer:", s.Net.Bootstrap()[0] + "\r"},
	} {
		for !strings.Contains(shown, step[0]) {
			more, err := r.ReadString(':')
			s.Must(err)
			shown += more
		}
		fmt.Fprint(screen, step[1])
	}
	if got := <-code; got != 0 || strings.Contains(shown, strings.Join(words[:3], " ")) || strings.Contains(shown, strings.Join(words[21:], " ")) {
		t.Errorf("exit code %d, and the screen shows %q", got, shown)
	}
}

// Every command that takes --phrase-file - hides the words on a terminal.
func pointerOnTerminal(s *shoptest.Shop, t *testing.T, _ []byte) {
	_, phrase, _ := strings.Cut(s.Read(s.Kit), "phrase: ")
	words := strings.Join(strings.Fields(phrase)[:24], " ")
	screen, program := clitest.NewTerminal(t)
	code := make(chan int, 1)
	go func() {
		code <- root.Execute(t.Context(), []string{"vault", "pointer", "--phrase-file", "-", "--address", s.Net.Bootstrap()[0]}, &cli.App{In: program, Out: io.Discard, Err: program})
	}()
	r := bufio.NewReader(screen)
	_, err := r.ReadString(':')
	s.Must(err)
	fmt.Fprint(screen, words+"\r")
	shown, err := r.ReadString('/') // of the address that the pointer names
	s.Must(err)
	if got := <-code; got != 0 || strings.Contains(shown, words) {
		t.Errorf("exit code %d, and the screen shows %q", got, shown)
	}
	program.Close()
}
