package servers

import (
	"slices"
	"strings"

	"holdfast/internal/system/inuse"
	"holdfast/vault/jobs"
)

// In returns the job whose command dumps the server. One whose dump program is given no address counts.
//
// SPEC: A dump counts unless its command or its environment names another server.
func (s Server) In(all []jobs.Job) (name string, found bool) {
	for _, j := range all {
		command := j.Values("command")
		if !s.isAcrossContainers(command) && (search{server: s, dir: j.Dir()}).inCommand(command) {
			return j.Name, true
		}
	}
	return "", false
}

// mayBeIn is In, but also counts a dump in a hook.
func (s Server) mayBeIn(all []jobs.Job) bool {
	_, found := s.In(all)
	return found || slices.ContainsFunc(all, func(j jobs.Job) bool { return search{server: s, dir: j.Dir()}.inText(j.Value("before")) })
}

// isDumper reports whether a program dumps this kind of server. Its name may end in a version.
func (s Server) isDumper(program string) bool {
	return slices.Contains(dumpersOf(s.Product), strings.TrimRight(program, "0123456789-_."))
}

func dumpersOf(product string) []string {
	switch product {
	case inuse.PostgreSQL:
		return []string{"pg_dump", "pg_dumpall", "pg_basebackup", "pgbackrest"}
	case inuse.MySQL:
		return []string{"mysqldump", "mariadb-dump", "mariabackup", "mariadb-backup", "xtrabackup"}
	case inuse.MongoDB:
		return []string{"mongodump"}
	case inuse.SQLServer:
		return []string{"sqlcmd"}
	case inuse.Firebird:
		return []string{"gbak", "nbackup"}
	}
	return nil
}

// isElsewhere reports whether an address names another machine, or another port or socket than the server is known to have.
func (s Server) isElsewhere(a address) bool {
	if !a.mayBeHere() {
		return true
	}
	if isKnown(a.socket) && s.socket != "" {
		return a.socket != s.socket && !sameFile(a.socket, s.socket) // /var/run leads to /run
	}
	if !isKnown(a.port) || len(s.ports) == 0 || slices.Contains(s.ports, a.port) {
		return false
	}
	return !s.hasOwnNetwork || isPortOfServer(a.port)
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
