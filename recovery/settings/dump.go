package settings

import (
	"path"
	"regexp"
	"slices"
	"strings"

	"holdfast/internal/lazy"
	"holdfast/vault/jobs"
)

// The products that setup writes dumps for.
const (
	PostgreSQL = "PostgreSQL"
	MySQL      = "MySQL" // stands for MariaDB too
)

// Dump describes a command that setup has written. Its texts need no quoting in a shell.
type Dump struct {
	Product string
	Program string   // without its folder: pg_dumpall, mariadb-dump or mysqldump
	User    string   // as whom it runs, by runuser; empty for the job's own user
	Server  []string // the flags that reach the server, which its client takes too

	Container jobs.Container // in which it runs; zero if there is none
}

var (
	plainWord      = lazy.Regexp(`^[\w./+@][\w./+@-]*$`)
	postgresServer = lazy.Regexp(`^--(host=(localhost|/[\w./+@-]*)|port=\d{1,5})$`)
	mysqlServer    = lazy.Regexp(`^--(protocol=socket|socket=/[\w./+@-]*)$`)
)

// DumpOf recognizes the commands that setup writes. They have no place for a secret.
func DumpOf(command []string) (d Dump, generated bool) {
	const runuserWords = 4
	switchesUser := len(command) > runuserWords && isProgram(command[0], "runuser") && command[1] == "-u"
	if switchesUser && plainWord().MatchString(command[2]) && command[3] == "--" {
		d.User, command = command[2], command[runuserWords:]
	}
	if container, rest, found := jobs.ContainerOf(command); found && !switchesUser {
		d.Container, command = container, rest
	}
	var server *regexp.Regexp
	var others []string
	switch {
	case len(command) == 0:
		return Dump{}, false
	case isProgram(command[0], "pg_dumpall"):
		d.Product, server, others = PostgreSQL, postgresServer(), []string{"--no-password"}
	case isProgram(command[0], "mariadb-dump", "mysqldump"):
		d.Product, server = MySQL, mysqlServer()
		others = strings.Fields("--single-transaction --routines --events --hex-blob --max-allowed-packet=1G --all-databases --dump-history --set-gtid-purged=OFF")
		others = append(others, jobs.BaseFlags)
	default:
		return Dump{}, false
	}
	d.Program = path.Base(command[0])
	for _, word := range command[1:] {
		if server.MatchString(word) {
			d.Server = append(d.Server, word)
		} else if !slices.Contains(others, word) {
			return Dump{}, false
		}
	}
	return d, true
}

func isProgram(word string, names ...string) bool {
	return plainWord().MatchString(word) && slices.Contains(names, path.Base(word))
}
