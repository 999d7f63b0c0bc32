package fileset

import "holdfast/internal/system/inuse"

// Kind says how a later pass treats a fileSet.
type Kind int

const (
	None Kind = iota
	// A Maildir counts from the start of the pass, because mails move from one maildir to another.
	Maildir
	// A selfContained set counts from the time at which the walk enters it. If nothing in it has changed since, it is
	// stored in a state that it has had, though a later one than the rest.
	selfContained
	// A DatabaseServer is like that, but is never made of two readings: the server can often repair a single one from
	// its log.
	DatabaseServer
)

// Known is a kind of folder whose files must fit together.
type Known struct {
	kind   Kind
	names  []string
	server func() *Layout
}

// Kind returns the kind of the set.
func (k Known) Kind() Kind { return k.kind }

// Names returns the names by which its folder is recognised.
func (k Known) Names() []string { return k.names }

// Server returns the function that describes a server's data folder. It is nil for other sets.
func (k Known) Server() func() *Layout { return k.server }

// All are the names by which fileSets are recognised. SQLite has its own rules.
var All = [...]Known{
	{selfContained, []string{"HEAD", "objects", "refs"}, nil},        // git
	{selfContained, []string{"00changelog.i", "requires"}, nil},      // Mercurial
	{selfContained, []string{"db", "format", "hooks", "locks"}, nil}, // Subversion
	{selfContained, []string{"CURRENT", "LOCK"}, nil},                // LevelDB, RocksDB and Pebble
	{selfContained, []string{"KEYREGISTRY", "MANIFEST"}, nil},        // Badger
	{selfContained, []string{"WiredTiger", "WiredTiger.turtle"}, mongoLayout},
	{DatabaseServer, []string{"PG_VERSION", "base", "global"}, postgresLayout},
	{DatabaseServer, []string{"ibdata1", "mysql"}, mysqlLayout},
	{DatabaseServer, []string{"master.mdf"}, sqlServerLayout},
	{Maildir, []string{"cur", "new", "tmp"}, nil},
}

// HoldsOwnFiles reports whether files do not move into or out of such a set.
func (k Kind) HoldsOwnFiles() bool { return k == selfContained || k == DatabaseServer }

// This file tells a database server's data from its logs and statistics, which an idle server writes too.
//
// SPEC: Logs and statistics do not count.

// Layout describes the data folder of a kind of server. Its patterns are those of path.Match.
type Layout struct {
	product string
	folders []string // in the data folder: those that may hold data
	files   []string // in the data folder itself: those that are data
	aside   []string // at any depth: files and folders that are none
	journal []string // at any depth: large files of a fixed size, which even an idle server writes to
}

// Product returns the server's name.
func (l *Layout) Product() string { return l.product }

// Folders returns the patterns of the folders in the data folder that may hold data.
func (l *Layout) Folders() []string { return l.folders }

// Files returns the patterns of the files in the data folder itself that are data.
func (l *Layout) Files() []string { return l.files }

// Aside returns the patterns of the files and folders, at any depth, that are no data.
func (l *Layout) Aside() []string { return l.aside }

// Journal returns the patterns of the large files of a fixed size, at any depth, which even an idle server writes to.
func (l *Layout) Journal() []string { return l.journal }

func postgresLayout() *Layout {
	return &Layout{
		product: inuse.PostgreSQL,
		folders: []string{"base", "global", "pg_wal", "pg_xlog", "pg_xact", "pg_clog", "pg_multixact", "pg_commit_ts", "pg_twophase", "pg_tblspc"},
		aside:   []string{"pg_internal.init*", "pgsql_tmp", "archive_status", "summaries"},
	}
}

func mysqlLayout() *Layout {
	return &Layout{
		product: inuse.MySQL,
		folders: []string{"*"},
		files:   []string{"ibdata*", "*.ib[du]", "ib_logfile*", "undo*", "aria_log*", "*.dblwr"},
		aside:   []string{"general_log.*", "slow_log.*", "*.log", "*.err", "#innodb_temp", "#sql*"},
	}
}

func mongoLayout() *Layout {
	return &Layout{
		product: inuse.MongoDB,
		folders: []string{"*"},
		files:   []string{"*.wt", "WiredTiger", "WiredTiger.turtle"},
		aside:   []string{"diagnostic.data", "_tmp", "*.log", "*.log.*"},
		journal: []string{"WiredTigerLog.*"},
	}
}

func sqlServerLayout() *Layout {
	return &Layout{product: inuse.SQLServer, files: []string{"*.[lmn]df"}, aside: []string{"tempdb*", "templog*"}}
}
