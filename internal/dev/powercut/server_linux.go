package powercut

import (
	"encoding/gob"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"syscall"
	"testing"
	"time"

	"github.com/hanwen/go-fuse/v2/fs"
	"github.com/hanwen/go-fuse/v2/fuse"
)

// serverName is the name under which a test program serves a disk, and runs no test.
const serverName = "powercut-server"

// server is the process that serves a disk. The test's own process cannot: a page fault in a mapped
// file blocks its garbage collector, which would then block the answer to that fault.
type server struct {
	process  *exec.Cmd
	requests io.WriteCloser // each byte asks for the new events, and the end of the input unmounts
	answers  *gob.Decoder
}

//nolint:gochecknoinits,forbidigo // this way, a package needs no TestMain to cut the power
func init() {
	if len(os.Args) != 3 || os.Args[0] != serverName {
		return
	}
	if err := serve(os.Args[1], os.Args[2]); err != nil {
		fmt.Fprintln(os.Stderr, serverName+":", err)
		os.Exit(1)
	}
	os.Exit(0)
}

func startServer(t testing.TB, dir string) *server {
	t.Helper()
	if _, err := os.Stat("/dev/fuse"); err != nil || os.Geteuid() != 0 {
		t.Skip("a power cut needs root and FUSE")
	}
	process := &exec.Cmd{Path: "/proc/self/exe", Args: []string{serverName, dir, t.TempDir()}, Stderr: os.Stderr}
	process.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // Ctrl-C must not keep it from unmounting
	requests, noInput := process.StdinPipe()
	answers, noOutput := process.StdoutPipe()
	if err := errors.Join(noInput, noOutput, process.Start()); err != nil {
		t.Fatal(err)
	}
	s := &server{process: process, requests: requests, answers: gob.NewDecoder(answers)}
	if _, err := s.newEvents(); err != nil {
		t.Skipf("a power cut needs the right to mount: %v", errors.Join(err, s.stop()))
	}
	return s
}

func (s *server) newEvents() (events []event, err error) {
	if _, err := s.requests.Write([]byte{0}); err != nil {
		return nil, err
	}
	err = s.answers.Decode(&events)
	return events, err
}

func (s *server) stop() error { return errors.Join(s.requests.Close(), s.process.Wait()) }

// serve shows the folder backing at dir, until its input ends.
func serve(dir, backing string) error {
	syscall.Umask(0) // the kernel has applied the caller's
	root, err := fs.NewLoopbackRoot(backing)
	if err != nil {
		return err
	}
	cached := time.Hour // all changes come through the mount
	options := &fs.Options{NullPermissions: true, EntryTimeout: &cached, AttrTimeout: &cached, MountOptions: fuse.MountOptions{
		Name: "powercut", DirectMountStrict: true, AllowOther: true, DisableReadDirPlus: true, DisabledCapabilities: fuse.CAP_PASSTHROUGH,
	}}
	r := newRecorder(fs.NewNodeFS(root, options))
	mounted, err := fuse.NewServer(r, dir, &options.MountOptions)
	if err != nil {
		return err
	}
	go mounted.Serve()
	err = mounted.WaitMount()
	for answers := gob.NewEncoder(os.Stdout); err == nil; {
		if _, err = os.Stdin.Read(make([]byte, 1)); err == nil {
			err = answers.Encode(r.take())
		}
	}
	if errors.Is(err, io.EOF) {
		err = nil
	}
	return errors.Join(err, syscall.Unmount(dir, syscall.MNT_DETACH))
}
