//go:build slow

package servers

import (
	"bufio"
	"fmt"
	"net"
	"os"
	"os/exec"
	"slices"
	"syscall"
	"testing"

	"holdfast/recovery/settings"
)

// standIn runs a shell under a server's name in a new folder, with a socket that listens. It returns that folder.
func standIn(t *testing.T, name string, socket interface{ File() (*os.File, error) }, namespaces uintptr) string {
	dir := t.TempDir()
	file, err := socket.File()
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	if err := os.Symlink("/bin/sh", dir+"/"+name); err != nil {
		t.Fatal(err)
	}
	c := exec.CommandContext(t.Context(), dir+"/"+name, "-c", "echo; read line")
	c.Dir, c.ExtraFiles, c.SysProcAttr = dir, []*os.File{file}, &syscall.SysProcAttr{Cloneflags: namespaces}
	_, _ = c.StdinPipe() // Start fails too
	out, _ := c.StdoutPipe()
	if err := c.Start(); err != nil {
		t.Skipf("no such process can be made: %v", err)
	}
	t.Cleanup(func() { _ = c.Wait() }) // it is killed
	bufio.NewScanner(out).Scan()
	return dir
}

func TestAPublishedPortLeadsToAContainer(t *testing.T) {
	listen := func() (*net.TCPListener, string) {
		l, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { l.Close() })
		return l, fmt.Sprint(l.Addr().(*net.TCPAddr).Port)
	}
	serve := func(socket *net.TCPListener, port string, namespaces uintptr) Server {
		dir := standIn(t, "postgres", socket, namespaces)
		put(t, dir+"/postmaster.pid", "1\n"+dir+"\n0\n"+port+"\n/run\n")
		return postgresIn(dir)[0]
	}
	proxy, published := listen()
	socket, hostsPort := listen()
	onHost, inContainer := serve(socket, hostsPort, 0), serve(proxy, "5432", syscall.CLONE_NEWNET)
	if inContainer.isElsewhere(address{port: published}) || inContainer.isElsewhere(address{port: "5432"}) {
		t.Error("a dump of the container does not count")
	}
	if !inContainer.isElsewhere(address{port: hostsPort}) || !onHost.isElsewhere(address{port: published}) {
		t.Error("a dump of the other server counts")
	}
}

func TestTheDumpOfMySQLLeavesOutGTIDs(t *testing.T) {
	socket, err := net.ListenUnix("unix", &net.UnixAddr{Name: t.TempDir() + "/s"})
	if err != nil {
		t.Fatal(err)
	}
	defer socket.Close()
	dir := standIn(t, "mysqld", socket, 0)
	put(t, dir+"/mysqldump", "#!/bin/sh\n")
	t.Setenv("PATH", dir)
	command := mysqlIn(dir)[0].Command
	if _, travels := settings.DumpOf(command); !travels || !slices.Contains(command, WithoutGTIDs) {
		t.Errorf("the command is %q, and travels with the settings: %t", command, travels)
	}
}
