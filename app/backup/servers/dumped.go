package servers

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"holdfast/vault/jobs"
)

// In returns the job that dumps the server. One whose dump program is given no address counts.
func (s Server) In(all []jobs.Job) (name string, found bool) {
	for _, j := range all {
		if s.isDumpedBy(j.Value("command")) && !s.isElsewhere(j.Values("command")) {
			return j.Name, true
		}
	}
	return "", false
}

// isElsewhere reports whether the words of a dump command name another machine, port or socket than the server's.
func (s Server) isElsewhere(words []string) bool {
	hasOther := func(long, short string) bool {
		value, own := flagValue(words, long, short), flagValue(s.Command, long, short)
		return value != "" && value != own && !sameFile(value, own) // /var/run leads to /run
	}
	if s.Product == "PostgreSQL" {
		return namesRemoteHost(words) || hasOther("--port", "-p")
	}
	const usualPort = "3306"
	port := flagValue(words, "--port", "-P")
	return namesRemoteHost(words) || hasOther("--socket", "-S") || port != "" && port != usualPort
}

// flagValue returns the value of a flag in any of its usual spellings; empty if it is not given.
func flagValue(words []string, long, short string) string {
	for i, word := range words {
		if (word == long || word == short) && i+1 < len(words) {
			return words[i+1]
		}
		for _, prefix := range []string{long + "=", short} {
			if value, ok := strings.CutPrefix(word, prefix); ok {
				return value
			}
		}
	}
	return ""
}

func namesRemoteHost(words []string) bool {
	host := flagValue(words, "--host", "-h")
	own, _ := os.Hostname() // without it, only the usual names are local
	return !slices.Contains([]string{"", "localhost", "127.0.0.1", "::1", own}, host) && !filepath.IsAbs(host)
}

// Lacks says what the server's dump leaves out. The manual has the whole list.
func (s Server) Lacks() string {
	switch {
	case s.Product == "PostgreSQL":
		return "the server's configuration files, replication slots, the rows of foreign tables, and databases that allow no connections"
	case slices.Contains(s.Command, withHistory):
		return "the server's configuration files, encryption keys and logs"
	}
	return "the server's configuration files, encryption keys and logs, and the history of MariaDB's system-versioned tables"
}
