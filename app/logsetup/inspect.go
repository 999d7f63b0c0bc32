package logsetup

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"holdfast/app/backup/servers"
	"holdfast/app/dbsession"
	"holdfast/internal/system/shell"
	"holdfast/snapshot/dblog"
)

// Facts are what a server says of itself.
type Facts struct {
	Product   dblog.Product
	IsStandby bool
	Client    string // for log.client
	Folder    string // of the log, as this machine sees it
	Size      int64  // of all databases
	LogPerDay int64  // bytes, so far
	KeepMiB   int64  // to which Prepare raises wal_keep_size; 0 if it changes nothing
	Notes     []string
}

// Refusal says why a database's log cannot be kept.
type Refusal struct {
	Why   string
	Next  string   // what would change that; empty if nothing would
	Lines []string // the settings or commands that Next speaks of
}

func (r *Refusal) Error() string { return r.Why }

func refuse(why, next string, lines ...string) error { return &Refusal{why, next, lines} }

// leastAge is the shortest time over which the log's growth is averaged. A new server has mostly loaded its data,
// which it will not do every day.
const leastAge = 7 * day

func perDay(bytes int64, age time.Duration) int64 {
	return int64(float64(bytes) * float64(day) / float64(max(age, leastAge)))
}

// inspection is one look at a server.
type inspection struct {
	Facts
	server  servers.Server
	session *dbsession.Session
}

// Inspect asks a server whether its log can be kept, and changes nothing. The error may be a *Refusal.
func Inspect(ctx context.Context, server servers.Server) (Facts, error) {
	server = server.WithOwnProgram(ctx)
	if server.Obstacle != nil {
		return Facts{}, server.Obstacle
	}
	in := inspection{server: server, Facts: Facts{Client: shell.Words(server.Client()...)}}
	var err error
	in.session, err = dbsession.Open(ctx, in.Client)
	if err != nil {
		return Facts{}, refuse(err.Error(), "It was tried without this shell's own variables. A password belongs in "+server.LoginFile+".")
	}
	defer in.session.Close() // it has only read
	in.Product, in.IsStandby = in.session.Server().Product, in.session.IsStandby()
	if in.Product == dblog.PostgreSQL {
		err = in.postgreSQL(ctx)
	} else {
		err = in.mySQL(ctx)
	}
	return in.Facts, err
}

// pairs runs a statement whose rows have a name and a value.
func (in *inspection) pairs(ctx context.Context, sql string) (map[string]string, error) {
	rows, err := in.session.Rows(ctx, sql)
	values := map[string]string{}
	for _, row := range rows {
		if len(row) > 1 {
			values[row[0]] = row[1]
		}
	}
	return values, err
}

// column runs a statement whose rows have one value.
func column(ctx context.Context, session *dbsession.Session, sql string) (values []string, err error) {
	rows, err := session.Rows(ctx, sql)
	for _, row := range rows {
		values = append(values, row[0])
	}
	return values, err
}

// findFolder takes the server's path of the log's folder, and reads the file that the server writes now.
func (in *inspection) findFolder(ctx context.Context, own string) error {
	const next = "Run setup as root. A container must have that folder on a volume."
	var isSeen bool
	in.Folder, isSeen = in.server.PathHere(own)
	if !isSeen {
		return refuse("this machine cannot see its log files in "+own, next)
	}
	path := in.Folder
	if !in.IsStandby {
		at, err := in.session.Position(ctx)
		if err != nil {
			return err
		}
		if at.Offset > 0 { // PostgreSQL makes a file only for its first byte
			path = filepath.Join(path, at.File)
		}
	}
	file, err := os.Open(path)
	if err != nil {
		return refuse("its log files cannot be read: "+err.Error(), next)
	}
	return file.Close()
}

// try runs a command that ends at once.
func try(ctx context.Context, command []string) error {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	var said bytes.Buffer
	c := exec.CommandContext(ctx, command[0], command[1:]...)
	c.Dir, c.Stderr, c.WaitDelay = "/", &said, time.Second // the server's user may not enter this folder
	if err := c.Run(); err != nil {
		return fmt.Errorf("%w: %s", err, bytes.TrimSpace(said.Bytes()))
	}
	return nil
}
