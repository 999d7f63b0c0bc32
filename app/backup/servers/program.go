package servers

import (
	"bytes"
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// This file chooses between the dump programs of MySQL and MariaDB. Each can read the other's server, but the dump
// may not load again. Both have a program named mysqldump, so only its own word tells them apart.
//
// SPEC: A server is dumped with its own program.

// withHistory has MariaDB dump the earlier rows of system-versioned tables too.
const withHistory = "--dump-history"

// WithoutGTIDs keeps MySQL's program from recording the server's GTIDs, for which it would take a global lock. Behind a
// long query, that lock stops all writes.
const WithoutGTIDs = "--set-gtid-purged=OFF"

// TakesGlobalLock reports whether a command is an ordinary dump by MySQL's own program that lacks WithoutGTIDs. A command
// that sets the option in any way, or asks for a replica's position, has chosen its locks.
func TakesGlobalLock(ctx context.Context, command []string) bool {
	has := func(flag string) bool {
		return slices.ContainsFunc(command, func(word string) bool { return strings.HasPrefix(word, flag) })
	}
	if !has("--single-transaction") || slices.ContainsFunc([]string{"--set-gtid-purged", "--source-data", "--master-data"}, has) {
		return false
	}
	return programIn(command[0]) == "mysqldump" && mySQL.hasMade(ctx, command[0])
}

// maker is the project that a server of the product MySQL comes from.
type maker string

const (
	mySQL   maker = "MySQL"
	mariaDB maker = "MariaDB"
)

// makerOf goes by the server's name, and by a file that only MariaDB has: that may run as mysqld too.
func makerOf(process, dir string) maker {
	program, _ := programOf(process)
	if _, err := os.Stat(filepath.Join(dir, "aria_log_control")); err == nil || program == "mariadbd" {
		return mariaDB
	}
	return mySQL
}

// programs returns the names of its dump program.
func (m maker) programs() []string {
	if m == mariaDB {
		return []string{"mariadb-dump", "mysqldump"}
	}
	return []string{"mysqldump"}
}

// ownProgram returns the first dump program in PATH that says it is the maker's.
func (m maker) ownProgram(ctx context.Context) (string, error) {
	for _, name := range m.programs() {
		for _, dir := range filepath.SplitList(os.Getenv("PATH")) {
			path, err := exec.LookPath(filepath.Join(dir, name))
			if err == nil && filepath.IsAbs(path) && m.hasMade(ctx, path) {
				return path, nil
			}
		}
	}
	if m == mariaDB {
		return "", errors.New("MariaDB's own mariadb-dump is not installed, and a dump by MySQL's program may not load")
	}
	return "", errors.New("MySQL's own mysqldump is not installed, and a dump by MariaDB's program may not load")
}

func (m maker) hasMade(ctx context.Context, program string) bool {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	c := exec.CommandContext(ctx, program, "--no-defaults", "--version") // the other's options may be in the files
	c.WaitDelay = time.Second
	said, err := c.Output()
	return err == nil && bytes.Contains(said, []byte(mariaDB)) == (m == mariaDB)
}

// WithOwnProgram returns the server with a command that its maker's program runs, or else with an Obstacle.
func (s Server) WithOwnProgram(ctx context.Context) Server {
	if s.maker == "" || s.Obstacle != nil || s.Container != "" {
		return s
	}
	program, err := s.maker.ownProgram(ctx)
	if err != nil {
		s.Command, s.Obstacle = nil, err
		return s
	}
	s.Command = slices.Concat([]string{program}, s.Command[1:])
	return s
}
