package snapshot

import (
	"path"
	"slices"
	"strings"

	"holdfast/internal/system/inuse"
)

// This file tells a database server's data from its logs and statistics, which an idle server writes too.
//
// SPEC: Logs and statistics do not count.

// serverLayout describes the data folder of a kind of server. Its patterns are those of path.Match.
type serverLayout struct {
	product string
	folders []string // in the data folder: those that may hold data
	files   []string // in the data folder itself: those that are data
	aside   []string // at any depth: files and folders that are none
}

func postgresLayout() *serverLayout {
	return &serverLayout{
		product: inuse.PostgreSQL,
		folders: []string{"base", "global", "pg_wal", "pg_xlog", "pg_xact", "pg_clog", "pg_multixact", "pg_commit_ts", "pg_twophase", "pg_tblspc"},
		aside:   []string{"pg_internal.init*", "pgsql_tmp", "archive_status", "summaries"},
	}
}

func mysqlLayout() *serverLayout {
	return &serverLayout{
		product: inuse.MySQL,
		folders: []string{"*"},
		files:   []string{"ibdata*", "*.ib[du]", "ib_logfile*", "undo*", "aria_log*", "*.dblwr"},
		aside:   []string{"general_log.*", "slow_log.*", "*.log", "*.err", "#innodb_temp", "#sql*"},
	}
}

func mongoLayout() *serverLayout {
	return &serverLayout{
		product: inuse.MongoDB,
		folders: []string{"*"},
		files:   []string{"*.wt", "WiredTiger", "WiredTiger.turtle"},
		aside:   []string{"diagnostic.data", "_tmp", "*.log", "*.log.*"},
	}
}

func sqlServerLayout() *serverLayout {
	return &serverLayout{product: inuse.SQLServer, files: []string{"*.[lmn]df"}, aside: []string{"tempdb*", "templog*"}}
}

func matchesAny(patterns []string, name string) bool {
	return slices.ContainsFunc(patterns, func(pattern string) bool {
		matches, _ := path.Match(pattern, name) // the patterns are valid
		return matches
	})
}

// setsAside reports whether a name in the folder belongs to a server, and is none of its data.
func (d *pendingDir) setsAside(name string, t Type) bool {
	if d.set == nil || d.set.server == nil {
		return false
	}
	layout := d.set.server
	switch {
	case d.isAside || matchesAny(layout.aside, name):
		return true
	case d != d.set.top:
		return false
	case t == Dir:
		return !matchesAny(layout.folders, name)
	}
	return !matchesAny(layout.files, name)
}

// observe is pendingDir.observe for a file. A server's log only has its folder named as mixed.
func (j *fileJob) observe() timing {
	if !j.isAside {
		return j.dir.observe(j.in.on, j.node.stamps(), j.earlier)
	}
	if j.dir.run.timingOf(j.in.on, j.node.stamps(), j.earlier) != beforePass {
		j.dir.mixed.Store(true)
	}
	return beforePass
}

// disturb is pendingDir.disturb for a file.
func (j *fileJob) disturb() {
	if j.isAside {
		j.dir.mixed.Store(true)
		return
	}
	j.dir.disturb()
}

// isFirebird reports whether a file has the name of a Firebird database, which is one file without journals.
func isFirebird(name string) bool { return strings.EqualFold(path.Ext(name), ".fdb") }
