package servers

import (
	"bytes"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"unicode"

	"holdfast/internal/lazy"
)

// This file finds a dump in a command, in a hook, or in a script that one of them runs. It reads only as much of the
// shell's language as tells which words belong to the dump, and on which machine that runs.

const (
	// maxScript is the size of the largest script that is searched for a dump.
	maxScript = 256 << 10
	// maxDepth bounds how deep shells may start shells.
	maxDepth = 4
)

// search looks for a dump of one server.
type search struct {
	server   Server
	dir      string            // in which the job runs
	set      map[string]string // the variables that the commands have set so far
	isApart  bool              // the commands do not get this process's variables
	inScript bool
	depth    int
}

// variable returns the value that a command would see.
func (s search) variable(name string) string {
	if value, isSet := s.set[name]; isSet || s.isApart {
		return value
	}
	return os.Getenv(name)
}

// expand leaves a $ for each value that is not known.
func (s search) expand(word string) string {
	return os.Expand(word, func(name string) string {
		if value := s.variable(name); value != "" && len(word)+len(value) < maxScript {
			return value
		}
		return "$"
	})
}

var assignment = lazy.Regexp(`^[A-Za-z_]\w*=`)

// inText reports whether one of a shell's commands dumps the server.
func (s search) inText(text string) bool {
	s.depth++
	if s.depth > maxDepth {
		return false
	}
	s.set = s.ownVariables()
	for _, words := range splitCommands(text) {
		if onlySets(words) {
			for _, word := range words {
				s.assign(word)
			}
		} else if s.inCommand(words) {
			return true
		}
	}
	return false
}

// onlySets reports whether a command does nothing but set variables for the later ones.
func onlySets(words []string) bool {
	if slices.Contains([]string{"export", "readonly", "local", "set"}, words[0]) {
		return true
	}
	return !slices.ContainsFunc(words, func(word string) bool { return !assignment().MatchString(word) })
}

func (s search) ownVariables() map[string]string {
	own := map[string]string{}
	maps.Copy(own, s.set)
	return own
}

// assign reports whether a word sets a variable, and then sets it.
func (s search) assign(word string) bool {
	if !assignment().MatchString(word) {
		return false
	}
	name, value, _ := strings.Cut(word, "=")
	s.set[name] = s.expand(value)
	return true
}

// inCommand reports whether a program and its arguments dump the server. Other programs, such as env, may start the dump.
func (s search) inCommand(words []string) bool {
	s.set = s.ownVariables()
	for i, word := range words {
		if s.assign(word) {
			continue
		}
		word = s.expand(word)
		program, rest := programIn(word), words[i+1:]
		switch {
		case !s.inScript && s.inScriptAt(word):
			return true
		case strings.ContainsFunc(word, unicode.IsSpace): // as after sh -c
			if s.inText(word + " " + strings.Join(rest, " ")) {
				return true
			}
		case s.server.isDumper(program):
			args := strings.Fields(s.expand(strings.Join(rest, " ")))
			return !s.server.isElsewhere(addressOf(s.server.Product, program, s.dir, args, s.variable))
		case onlyMentions(program), s.leavesMachine(program, rest):
			return false
		case program == "sudo", program == "doas", isEngine(program):
			s.isApart = true
		}
	}
	return false
}

// programIn returns the name of the program that a word may be the path of, on any system.
func programIn(word string) string {
	return strings.TrimSuffix(word[strings.LastIndexAny(word, `/\`)+1:], ".exe")
}

func onlyMentions(program string) bool {
	return slices.Contains([]string{"echo", "printf", "logger", "which", "type", "test", "[", "[[", "mkdir", "rm"}, program)
}

// leavesMachine reports whether a program runs its arguments on another machine.
func (s search) leavesMachine(program string, args []string) bool {
	switch program {
	case "ssh", "plink":
		return !isThisMachine(s.expand(sshHost(args)))
	case "docker", "docker-compose", "podman":
		before := args
		if verb := slices.IndexFunc(args, func(a string) bool { return a == "exec" || a == "run" }); verb >= 0 {
			before = args[:verb]
		}
		engine := flagValue(before, "--host", "-H", "--url")
		if engine == "" {
			engine = s.variable("DOCKER_HOST")
		}
		return !parseAddress(s.expand(engine)).mayBeHere()
	}
	return false
}

// sshHost returns the machine that the arguments of ssh name.
func sshHost(args []string) string {
	const takeValues = "BbcDEeFIiJLlmOoPpQRSWw"
	for i := 0; i < len(args); i++ {
		flags, isFlag := strings.CutPrefix(args[i], "-")
		if !isFlag {
			return parseAddress(args[i]).host
		}
		if flags != "" && strings.IndexAny(flags, takeValues) == len(flags)-1 {
			i++
		}
	}
	return ""
}

// inScriptAt reports whether a word names a script that dumps the server. A dump program may be a script itself.
func (s search) inScriptAt(word string) bool {
	if s.server.isDumper(programIn(word)) {
		return false
	}
	s.inScript = true
	return s.inText(scriptAt(s.dir, word))
}

// scriptAt returns the text of the script that a word of a command names; empty if it names none.
func scriptAt(dir, word string) string {
	path := word
	if !filepath.IsAbs(word) {
		path = filepath.Join(dir, word)
	}
	if found, err := exec.LookPath(word); err == nil && filepath.Base(word) == word {
		path = found
	}
	text := smallFile(path)
	if !bytes.HasPrefix(text, []byte("#!")) && filepath.Ext(path) != ".sh" {
		return ""
	}
	return string(text)
}

// smallFile returns nil for what is large, no regular file, or cannot be read.
func smallFile(path string) []byte {
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() || info.Size() > maxScript {
		return nil
	}
	text, _ := os.ReadFile(path) // it then names nothing
	return text
}
