package hosts

import (
	"bufio"
	"bytes"
	_ "embed"
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"holdfast/testnet/street"
)

//go:embed power.sh
var powerScript string

// patience is the limit of each step, on a machine that may be busy.
const patience = 5 * time.Minute

// Host is one machine. Its methods fail the test, and are called from the test's goroutine.
type Host struct {
	Line *street.Host // its addresses and its router; a program that is started there outlasts a reboot

	t     testing.TB
	image Image
	name  string
	dir   string
	disks []string
	power *power // nil while it is off
}

// power is a run of power.sh.
type power struct {
	script *exec.Cmd
	plug   io.Closer
	off    chan struct{}
	errors bytes.Buffer
}

// Boot starts a new host on a line of its own. It has an empty disk of 2 GiB at each mount point, and only the user root.
// The rest of its files lie on an overlay. All of it ends with the test.
func (im Image) Boot(t testing.TB, name string, line *street.Host, mountPoints ...string) *Host {
	t.Helper()
	h := &Host{Line: line, t: t, image: im, name: name, dir: t.TempDir(), disks: mountPoints}
	t.Cleanup(h.Kill)
	h.PowerOn()
	return h
}

// PowerOn boots a host that is off, and waits until users may log in.
func (h *Host) PowerOn() {
	h.t.Helper()
	args := append([]string{"bash", "-c", powerScript, "power.sh", h.image.root(), h.dir, h.name}, h.disks...)
	p := &power{script: exec.Command("setsid", args...), off: make(chan struct{})} // Ctrl-C must not keep it from cleaning up
	plug, noInput := p.script.StdinPipe()
	said, noOutput := p.script.StdoutPipe()
	p.plug, p.script.Stderr = plug, &p.errors
	h.must(errors.Join(noInput, noOutput))
	h.must(h.Line.Start(p.script))
	h.power = p
	go func() {
		bufio.NewScanner(said).Scan()
		close(p.off)
	}()
	h.Await("test ! -e /run/nologin")
}

// PowerOff shuts the host down in order.
func (h *Host) PowerOff() {
	h.t.Helper()
	_, _ = h.ssh(Root, "systemctl poweroff", nil) // it may end the connection first
	select {
	case <-h.power.off:
	case <-time.After(patience):
		h.t.Fatalf("%s does not shut down:\n%s", h.name, h.console())
	}
	h.Kill()
}

// Kill ends all processes of the host at once. Unlike a power cut, it keeps what they have not flushed.
func (h *Host) Kill() {
	h.t.Helper()
	p := h.power
	if p == nil {
		return
	}
	h.power = nil
	unplugged := p.plug.Close()
	<-p.off
	if err := errors.Join(unplugged, p.script.Wait()); err != nil {
		h.t.Errorf("turn %s off: %v\n%s", h.name, err, &p.errors)
	}
}

// Reboot is PowerOff and PowerOn.
func (h *Host) Reboot() {
	h.t.Helper()
	h.PowerOff()
	h.PowerOn()
}

func (h *Host) console() []byte {
	text, _ := os.ReadFile(filepath.Join(h.dir, "console")) // the host may never have started
	return text
}

func (h *Host) must(err error) {
	h.t.Helper()
	if err != nil {
		h.t.Fatalf("%s: %v", h.name, err)
	}
}
