package servers

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"holdfast/vault/jobs"
)

// maxScript is the size of the largest script that is searched for a dump.
const maxScript = 256 << 10

// isDumpedByScript reports whether the command or the hook of a job runs a script that dumps this machine's server.
func (s Server) isDumpedByScript(j jobs.Job) bool {
	words := strings.Fields(strings.Join(append(slices.Clone(j.Values("command")), j.Value("before")), " "))
	for _, word := range slices.Concat(j.Values("command"), words) {
		for line := range strings.Lines(scriptAt(j.Dir(), strings.Trim(word, `"';`))) {
			isComment := strings.HasPrefix(strings.TrimSpace(line), "#")
			isRemote := !strings.Contains(line, "$") && namesRemoteHost(strings.Fields(line))
			if s.isDumpedBy(line) && !isComment && !isRemote {
				return true
			}
		}
	}
	return false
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
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() || info.Size() > maxScript {
		return ""
	}
	text, _ := os.ReadFile(path) // one that cannot be read shows no dump
	if !bytes.HasPrefix(text, []byte("#!")) && filepath.Ext(path) != ".sh" {
		return ""
	}
	return string(text)
}
