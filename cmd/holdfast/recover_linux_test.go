package main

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

	"holdfast/internal/effort"
)

// withSystem runs the scenarios of TestWorstDay that need a terminal, a disk or a process.
func (s *shop) withSystem(t *testing.T, film []byte) {
	for name, scenario := range map[string]func(*shop, *testing.T, []byte){
		"terminal": (*shop).recoverOnTerminal, "full target": (*shop).recoverIntoFullDisk, "kill": (*shop).recoverKilled,
		"typed phrase": (*shop).pointerOnTerminal,
	} {
		t.Run(name, func(t *testing.T) {
			effort.Slow(t)
			scenario(s.in(t), t, film)
		})
	}
}

func (s *shop) recoverKilled(_ *testing.T, film []byte) {
	target := s.TempDir()
	args := []string{"recover", "--phrase-file", s.kit, "--target", target, "--first", "*.sql"}
	cmd := exec.CommandContext(s.Context(), "holdfast", append(args, "--limit-download", "200KB")...)
	out, err := cmd.StdoutPipe()
	s.must(err)
	s.must(cmd.Start())
	for lines := bufio.NewScanner(out); lines.Scan() && !strings.Contains(lines.Text(), "host web"); {
	}
	s.must(cmd.Process.Kill())
	if cmd.Wait() == nil || s.restored(target, "web", "film") != nil || s.restored(target, "db", "shop.sql") == nil {
		s.Fatal("it was not killed between the first file and the film")
	}
	s.run(0, args...)
	s.has(s.read(filepath.Join(target, reportName)), `"states":{"restored":1,"unchanged":1}`)
	if !bytes.Equal(s.restored(target, "web", "film"), film) {
		s.Error("the film differs")
	}
}

func (s *shop) recoverIntoFullDisk(t *testing.T, film []byte) {
	target := s.TempDir()
	if err := unix.Mount("tmpfs", target, "tmpfs", 0, "size=1m"); err != nil {
		t.Skip(err)
	}
	defer unix.Unmount(target, unix.MNT_DETACH)
	args := []string{"recover", "--phrase-file", s.kit, "--target", target, "--first", "*.sql", "--partial"}
	s.run(exitFull.code, args...)
	if s.restored(target, "web", "film") != nil || s.restored(target, "db", "shop.sql") == nil {
		s.Error("half a film, or no first file")
	}
	s.must(unix.Mount("tmpfs", target, "tmpfs", unix.MS_REMOUNT, "size=16m"))
	s.run(0, args...)
	if !bytes.Equal(s.restored(target, "web", "film"), film) {
		s.Error("the film differs")
	}
}

// The words come in two lines with a correction, and then the address is asked for.
func (s *shop) recoverOnTerminal(t *testing.T, _ []byte) {
	_, phrase, _ := strings.Cut(s.read(s.kit), "phrase: ")
	words := strings.Fields(phrase)[:24]
	screen, program := newTerminal(t)
	code := make(chan int, 1)
	go func() {
		code <- execute(t.Context(), []string{"recover"}, &app{in: program, out: io.Discard, err: program})
		program.Close()
	}()
	r, shown := bufio.NewReader(screen), ""
	for _, step := range [][2]string{
		{"(nothing is shown):", "oops\x15" + strings.Join(words[:12], " ") + "x\x7f\r"},
		{"12 words so far", strings.Join(words[12:], " ") + "\r"},
		{"of a pointer:", s.net.Bootstrap()[0] + "\r"},
	} {
		for !strings.Contains(shown, step[0]) {
			more, err := r.ReadString(':')
			s.must(err)
			shown += more
		}
		fmt.Fprint(screen, step[1])
	}
	if got := <-code; got != 0 || strings.Contains(shown, strings.Join(words[:3], " ")) || strings.Contains(shown, strings.Join(words[21:], " ")) {
		t.Errorf("exit code %d, and the screen shows %q", got, shown)
	}
}

// Every command that takes --phrase-file - hides the words on a terminal.
func (s *shop) pointerOnTerminal(t *testing.T, _ []byte) {
	_, phrase, _ := strings.Cut(s.read(s.kit), "phrase: ")
	words := strings.Join(strings.Fields(phrase)[:24], " ")
	screen, program := newTerminal(t)
	code := make(chan int, 1)
	go func() {
		code <- execute(t.Context(), []string{"vault", "pointer", "--phrase-file", "-", "--address", s.net.Bootstrap()[0]}, &app{in: program, out: io.Discard, err: program})
	}()
	r := bufio.NewReader(screen)
	_, err := r.ReadString(':')
	s.must(err)
	fmt.Fprint(screen, words+"\r")
	shown, err := r.ReadString('/') // of the address that the pointer names
	s.must(err)
	if got := <-code; got != 0 || strings.Contains(shown, words) {
		t.Errorf("exit code %d, and the screen shows %q", got, shown)
	}
	program.Close()
}
