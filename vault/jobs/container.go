package jobs

import (
	"path"
	"slices"

	"holdfast/internal/lazy"
)

// This file holds the words by which a job that setup writes runs a database's program in a container.

// The images of the servers keep the login in these variables. It is read inside, so the job has no secret.
const (
	postgresLogin = `export PGUSER="${POSTGRES_USER:-postgres}" PGPASSWORD="${POSTGRES_PASSWORD:-$(cat "${POSTGRES_PASSWORD_FILE:-/dev/null}")}"; exec "$@"`
	mysqlLogin    = `export MYSQL_PWD="${MARIADB_ROOT_PASSWORD:-${MYSQL_ROOT_PASSWORD:-` +
		`$(cat "${MARIADB_ROOT_PASSWORD_FILE:-${MYSQL_ROOT_PASSWORD_FILE:-/dev/null}}")}}"; exec "$@"`
)

// Container is one in which a database server runs.
type Container struct {
	Engine       string // the program docker or podman
	Name         string
	IsPostgreSQL bool // or else MySQL or MariaDB
}

// Words returns what stands before a program of the server, so that it runs in the container and is logged in.
func (c Container) Words() []string {
	if c.IsPostgreSQL {
		return []string{c.Engine, "exec", "-i", "--user=postgres", c.Name, "sh", "-c", postgresLogin, "sh"}
	}
	return []string{c.Engine, "exec", "-i", "--user=root", c.Name, "sh", "-c", mysqlLogin, "sh"}
}

var (
	engineForm    = lazy.Regexp(`^[\w./+@][\w./+@-]*$`)
	containerForm = lazy.Regexp(`^[a-zA-Z0-9][\w.-]*$`)
)

// ContainerOf recognizes a command that begins with the Words of a container, and returns the rest of it.
func ContainerOf(command []string) (c Container, rest []string, found bool) {
	const nameAt, count = 4, 9
	if len(command) < count {
		return Container{}, nil, false
	}
	c = Container{Engine: command[0], Name: command[nameAt], IsPostgreSQL: slices.Contains(command[:count], postgresLogin)}
	isEngine := engineForm().MatchString(c.Engine) && slices.Contains([]string{"docker", "podman"}, path.Base(c.Engine))
	if !isEngine || !containerForm().MatchString(c.Name) || !slices.Equal(command[:count], c.Words()) {
		return Container{}, nil, false
	}
	return c, command[count:], true
}
