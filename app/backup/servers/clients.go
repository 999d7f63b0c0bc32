package servers

import (
	"path/filepath"
	"slices"
	"strings"
)

// This file holds the commands of a server's other programs. They run with the dump's login, and need its Command.

// Title tells MariaDB from MySQL.
func (s Server) Title() string {
	if s.maker == "" {
		return s.Product
	}
	return string(s.maker)
}

// Tool returns the command for the program of a name that is installed beside the dump program.
func (s Server) Tool(name string, args ...string) []string {
	return slices.Concat(s.Command[:s.program], []string{filepath.Join(filepath.Dir(s.Command[s.program]), name)}, args)
}

// Client returns the command that reads SQL, and prints bare rows.
func (s Server) Client() []string {
	switch {
	case s.maker == "":
		return s.ClientOf("postgres")
	case programIn(s.Command[s.program]) == "mariadb-dump":
		return append(s.Tool("mariadb", s.login...), "-NBn")
	}
	return append(s.Tool("mysql", s.login...), "-NBn")
}

// ClientOf is Client for one of PostgreSQL's databases.
func (s Server) ClientOf(database string) []string {
	if strings.ContainsAny(database, "=:") { // psql would take it for a connection string
		database = "dbname='" + strings.NewReplacer(`\`, `\\`, `'`, `\'`).Replace(database) + "'"
	}
	return append(s.Tool("psql", s.login...), "-XqAt", "--dbname="+database)
}

// BaseCommand returns the command that writes PostgreSQL's files as a tar archive, without its log.
func (s Server) BaseCommand() []string {
	return append(s.Tool("pg_basebackup", s.login...), "--pgdata=-", "--format=tar", "--wal-method=none", "--checkpoint=fast", "--no-manifest")
}

// ReplicationTrial returns a command that succeeds if PostgreSQL lets BaseCommand log in.
func (s Server) ReplicationTrial() []string {
	return append(s.Tool("psql", s.login...), "-XqAt", "--dbname=replication=true", "--command=IDENTIFY_SYSTEM")
}
