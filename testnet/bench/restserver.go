package bench

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"holdfast/testnet/line"
)

// restServer is restic with `rclone serve restic` behind the line.
type restServer struct {
	*restic        // nil if one of the two programs is missing
	missing string // says which
	stop    func()
}

// serveRestic starts the server. The caller stops it.
func (l *lineRound) serveRestic(ctx context.Context) (*restServer, error) {
	for _, name := range []string{"restic", "rclone"} {
		if _, err := exec.LookPath(name); err != nil {
			return &restServer{missing: "no comparison: " + name + " is not installed", stop: func() {}}, nil
		}
	}
	dir := filepath.Join(l.dir, "restic")
	addr, stop, err := startRclone(ctx, dir)
	if err != nil {
		return nil, fmt.Errorf("start rclone: %w", err)
	}
	if addr, err = l.line.Front(addr); err != nil {
		stop()
		return nil, err
	}
	return &restServer{restic: &restic{program: "restic", dir: dir, server: "rest:http://" + addr + "/"}, stop: stop}, nil
}

// startRclone serves a folder on a free port of 127.0.0.1, and returns HOST:PORT.
func startRclone(ctx context.Context, dir string) (addr string, stop func(), err error) {
	cmd := exec.Command("rclone", "serve", "restic", "--addr", "127.0.0.1:0", "--config", os.DevNull, filepath.Join(dir, "served"))
	cmd.Env = []string{"HOME=" + dir}
	return startServer(ctx, cmd, loopbackAddress)
}

// loopbackAddress finds the HOST:PORT that a server prints.
var loopbackAddress = regexp.MustCompile(`http://(127\.0\.0\.1:\d+)`)

// startServer starts a program, and returns the first group of serving in what it prints. It is killed when ctx ends.
func startServer(ctx context.Context, cmd *exec.Cmd, serving *regexp.Regexp) (addr string, stop func(), err error) {
	log, err := cmd.StderrPipe()
	if cmd.Stdout = cmd.Stderr; err == nil {
		err = cmd.Start()
	}
	if err != nil {
		return "", nil, err
	}
	ctx, cancel := context.WithCancel(ctx)
	context.AfterFunc(ctx, func() { _ = cmd.Process.Kill() }) // it may have ended
	tooLate := time.AfterFunc(time.Minute, cancel)
	defer tooLate.Stop()
	var said strings.Builder
	for lines := bufio.NewScanner(io.TeeReader(log, &said)); addr == "" && lines.Scan(); {
		if m := serving.FindStringSubmatch(lines.Text()); m != nil {
			addr = m[1]
		}
	}
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		_, _ = io.Copy(io.Discard, log)
		_ = cmd.Wait() // it is killed
	}()
	stop = func() {
		cancel()
		<-ended
	}
	if addr == "" {
		stop()
		return "", nil, errors.New("it named no address: " + strings.TrimSpace(said.String()))
	}
	return addr, stop, nil
}

// keepBeside has restic do the same work over the same line, and keeps the row with its time.
func (s *restServer) keepBeside(ctx context.Context, l *lineRound, row LineRow, shape line.Shape, args ...string) error {
	row.Missing = s.missing
	if s.restic != nil {
		peer, err := l.measure(row.Op, shape, func() (cost, error) { return s.cost(ctx, args...) })
		if err != nil {
			return err
		}
		row.Peer, row.PeerSeconds = "restic", peer.Seconds
	}
	l.keep(row)
	return nil
}
