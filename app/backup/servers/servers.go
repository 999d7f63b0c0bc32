package servers

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"holdfast/internal/system/owner"
)

// Server is a running database server. A copy of its files cannot be relied on.
type Server struct {
	Product   string   // MySQL stands for MariaDB too
	Dir       string   // of its data; empty if that is unknown
	LoginFile string   // where Command looks for a password
	Command   []string // dumps all its databases; nil if Obstacle says why there is none
	Obstacle  error
	Container string // the name of the container in which Command runs; empty if it runs on this machine

	process string   // its folder in /proc; empty if that is unknown
	program int      // the index of the dump program in Command
	login   []string // the flags that reach the server
	flags   []string // the dump's other flags

	trial  string   // the flag that leaves out the rows
	maker  maker    // empty unless the product is MySQL
	socket string   // MySQL's; empty if it is unknown
	ports  []string // empty if they are unknown

	hasOwnNetwork bool // as in a container, so a port may be published under any number
}

var (
	errApart    = errors.New("this machine has no socket of it, and neither docker nor podman names a container for it")
	errNoRecipe = errors.New("setup cannot write a job for it")
)

// postgresIn returns no server unless one runs in the folder.
func postgresIn(dir string) []Server {
	text, _ := os.ReadFile(filepath.Join(dir, "postmaster.pid"))
	lines := strings.Split(string(text), "\n") // process, data folder, start, port, folder of the socket
	process, running := processIn(dir, "postgres", "postmaster")
	if !running || len(lines) < 5 {
		return nil
	}
	s, host := Server{Product: "PostgreSQL", Dir: dir, LoginFile: "~/.pgpass", trial: "--schema-only"}, strings.TrimSpace(lines[4])
	if !filepath.IsAbs(host) {
		host = "localhost"
	}
	port, err := strconv.ParseUint(strings.TrimSpace(lines[3]), 10, 16)
	s.process, s.login = process, []string{"--no-password", "--host=" + host, fmt.Sprint("--port=", port)}
	if err != nil || !sameFile(dir, strings.TrimSpace(lines[1])) {
		s.Obstacle = errApart
		return []Server{s}
	}
	s.ports, s.hasOwnNetwork = []string{fmt.Sprint(port)}, hasOwnNetwork(process)
	s.dumpWith(s.programs())
	if uid, _ := owner.Of(dir); uid != 0 && os.Geteuid() == 0 && s.Command != nil { // PostgreSQL lets its own user in, and not root
		u, unknown := user.LookupId(strconv.Itoa(uid))
		if runuser, missing := exec.LookPath("runuser"); unknown == nil && missing == nil {
			s.startBy([]string{runuser, "-u", u.Username, "--"}, s.Command[0])
			s.LoginFile = filepath.Join(u.HomeDir, ".pgpass")
		}
	}
	return []Server{s}
}

func mysqlIn(dir string) []Server {
	process, running := processIn(dir, "mariadbd", "mysqld")
	if !running {
		return nil
	}
	s := Server{Product: "MySQL", Dir: dir, LoginFile: "~/.my.cnf", trial: "--no-data", maker: makerOf(process, dir), process: process}
	s.flags = []string{"--single-transaction", "--routines", "--events", "--hex-blob", "--max-allowed-packet=1G", "--all-databases"}
	if s.maker == mariaDB {
		s.flags = append(s.flags, withHistory)
	} else {
		s.flags = append(s.flags, WithoutGTIDs)
	}
	if process != "" {
		socket := socketOf(process)
		s.login = []string{"--protocol=socket", "--socket=" + socket}
		if socket == "" || !sameFile(socket, process+"/root"+socket) {
			s.Obstacle = errApart
			return []Server{s}
		}
		s.socket, s.ports, s.hasOwnNetwork = socket, portsOf(process), hasOwnNetwork(process)
	}
	s.dumpWith(s.programs())
	return []Server{s}
}

// programs returns the names of the server's dump program.
func (s Server) programs() []string {
	if s.maker == "" {
		return []string{"pg_dumpall"}
	}
	return s.maker.programs()
}

// dumpWith takes the first program that is installed, by its whole path: a timer may search other folders.
func (s *Server) dumpWith(programs []string) {
	for _, name := range programs {
		if path, err := exec.LookPath(name); err == nil {
			s.startBy(nil, path)
			return
		}
	}
	s.Obstacle = fmt.Errorf("%s is not installed", strings.Join(programs, " or "))
}

// startBy sets the Command in which some words start a dump program.
func (s *Server) startBy(words []string, program string) {
	s.Command, s.program = slices.Concat(words, []string{program}, s.flags, s.login), len(words)
}

// Try dumps the definitions of all tables, which takes the same login as the dump itself. Dir is the job's folder.
// It returns the server with the command that works: MariaDB can dump history only from 10.11 on, and not of every table.
func (s Server) Try(ctx context.Context, dir string) (Server, error) {
	s = s.WithOwnProgram(ctx)
	err := s.try(ctx, dir)
	if err != nil && slices.Contains(s.Command, withHistory) && strings.Contains(err.Error(), withHistory) {
		s.Command = slices.DeleteFunc(slices.Clone(s.Command), func(word string) bool { return word == withHistory })
		err = s.try(ctx, dir)
	}
	return s, err
}

func (s Server) try(ctx context.Context, dir string) error {
	if s.Obstacle != nil {
		return s.Obstacle
	}
	ctx, cancel := context.WithTimeout(ctx, 2*time.Minute)
	defer cancel()
	var said bytes.Buffer
	trial := exec.CommandContext(ctx, s.Command[0], slices.Concat(s.Command[1:], []string{s.trial})...)
	trial.Dir, trial.Stderr, trial.WaitDelay = dir, &said, time.Second
	if err := trial.Run(); err != nil {
		return fmt.Errorf("%w: %s", err, bytes.TrimSpace(said.Bytes()))
	}
	return nil
}
