package servers

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"holdfast/internal/system/mounts"
	"holdfast/vault/jobs"
)

// This file reaches a server that runs in a container of this machine.

// engineTime is how long docker or podman may take to list its containers.
const engineTime = time.Minute

// hasOwnRoot reports whether a process is known to have another root folder than this one.
func hasOwnRoot(process string) bool {
	_, err := os.Stat(process + "/root")
	return process != "" && err == nil && !sameFile(process+"/root", "/")
}

// Reached returns the server with a Command that runs in its container, if it has one. It asks docker and podman only
// about a server that has a root folder of its own.
func (s Server) Reached(ctx context.Context) Server {
	if !hasOwnRoot(s.process) {
		return s
	}
	for _, program := range []string{"docker", "podman"} {
		engine, err := exec.LookPath(program)
		if err != nil {
			continue
		}
		if name := containerWith(ctx, engine, s.process); name != "" {
			s.Container, s.Obstacle, s.LoginFile = name, nil, "the container's variables, as its image documents them"
			s.startBy(jobs.Container{Engine: engine, Name: name, IsPostgreSQL: s.maker == ""}.Words(), s.programs()[0])
			return s
		}
	}
	return s
}

// containerWith returns the name of the engine's container in which a process runs; empty if it has none.
// A name outlasts a container that is made anew, and an ID does not.
func containerWith(ctx context.Context, engine, process string) string {
	ctx, cancel := context.WithTimeout(ctx, engineTime)
	defer cancel()
	ask := func(args ...string) string {
		c := exec.CommandContext(ctx, engine, args...)
		c.WaitDelay = time.Second
		said, _ := c.Output() // a container that has just ended fails it, and the others are listed all the same
		return string(said)
	}
	ids := strings.Fields(ask("ps", "--quiet"))
	if len(ids) == 0 {
		return ""
	}
	for line := range strings.Lines(ask(append([]string{"inspect", "--format", "{{.State.Pid}} {{.Name}}"}, ids...)...)) {
		pid, name, _ := strings.Cut(strings.TrimSpace(line), " ")
		if sameFile("/proc/"+pid+"/ns/mnt", process+"/ns/mnt") {
			return strings.TrimPrefix(name, "/")
		}
	}
	return ""
}

// PathHere returns the path that this machine has for a folder of the server, and whether it has one.
func (s Server) PathHere(path string) (string, bool) {
	if !hasOwnRoot(s.process) {
		return path, true
	}
	return pathHere(s.process, path)
}

func pathHere(process, path string) (string, bool) {
	root := process + "/root"
	if target, err := os.Readlink(root + path); err == nil && filepath.IsAbs(target) { // the kernel would follow it from our root
		path = target
	}
	pid, _ := strconv.Atoi(filepath.Base(process)) // an unknown process has no mounts
	for _, candidate := range slices.Concat([]string{path}, mounts.ViewOf(pid).PathsIn(mounts.OwnView(), path)) {
		if filepath.IsAbs(candidate) && sameFile(candidate, root+path) {
			return candidate, true
		}
	}
	return "", false
}

// isAcrossContainers reports whether a command is known to run on the other side of a container's wall. Servers in
// containers all have the same socket and port, so their address does not tell.
func (s Server) isAcrossContainers(command []string) bool {
	container, _, entersOne := jobs.ContainerOf(command)
	switch {
	case entersOne && s.Container != "":
		return container.Name != s.Container
	case entersOne:
		return s.process != "" && !hasOwnRoot(s.process)
	case s.Container == "", slices.ContainsFunc(command, isEngine):
		return false
	}
	return slices.ContainsFunc(command, func(word string) bool {
		flag, place, _ := strings.Cut(word, "=")
		namesSocket := slices.Contains([]string{"--host", "--socket"}, flag) && filepath.IsAbs(place)
		return namesSocket && !sameFile(place, s.process+"/root"+place)
	})
}

func isEngine(word string) bool {
	return slices.Contains([]string{"docker", "docker-compose", "podman"}, programIn(word))
}

// MayBeReached reports whether the server has a Command, or could get one from Reached.
func (s Server) MayBeReached() bool { return s.Command != nil || hasOwnRoot(s.process) }

// Shown returns the Command for a person, without the script that logs in inside a container.
func (s Server) Shown() string {
	if container, rest, found := jobs.ContainerOf(s.Command); found {
		return container.Engine + " exec " + container.Name + " " + strings.Join(rest, " ")
	}
	return strings.Join(s.Command, " ")
}
