package backup

import (
	"context"
	"path"
	"path/filepath"

	"holdfast/app/backup/servers"
	"holdfast/health/lossalarm"
	"holdfast/internal/remedy"
	"holdfast/node/nodehost"
	"holdfast/recovery/keptkit"
	"holdfast/snapshot/archiver"
	"holdfast/snapshot/database"
	"holdfast/vault"
	"holdfast/vault/backuprun"
	"holdfast/vault/jobs"
	"holdfast/vault/local"
)

// Request says what to back up. With only its paths or its stream, it has the safe defaults.
type Request struct {
	// Backup has the sources, the caller's own exclusions, and what follows the progress. Run fills in the rest.
	backuprun.Backup

	PlainSQLite bool     // SQLite databases are read like any other file
	WithoutDump []string // databases at or below these paths may be torn, and the backup still succeeds

	Job     *jobs.Job // that makes the backup; nil for one by hand
	Pending []string  // jobs that run right after this one, so that their dumps count already

	Events func(Event) // is called by one goroutine at a time; may be nil
}

// Result describes a snapshot that is stored. Its Outcome says whether the backup is a success.
type Result struct {
	backuprun.Result
	// NewKeys are those of Notes.Keys that no earlier backup of this vault has left out, as far as this machine knows.
	NewKeys []string
	// Findings name what has dropped out of the backup, may have rotted, or quotes the recovery words.
	Findings []Finding
	// Undumped are the running servers whose files the snapshot has, and that no job dumps. They need not be torn.
	Undumped []jobs.Server
}

// Event is one of the types below.
type Event interface{ event() }

// Warning is what a person should know although the backup goes on, or has succeeded.
type Warning struct{ Text remedy.Remedy }

// Stalled names a mount that has not answered. It also comes before an error.
type Stalled struct{ Path string }

func (Warning) event() {}
func (Stalled) event() {}

func (req Request) emit(e Event) {
	if req.Events != nil {
		req.Events(e)
	}
}

func (req Request) warn(format string, args ...any) { req.emit(Warning{remedy.Stepf(format, args...)}) }

// Run makes a snapshot in a session whose Begin has been called. An error says that there is none.
func Run(ctx context.Context, s *vault.Session, req Request) (Result, error) {
	b := req.Selection(s.Replica.Home, s)
	b.Archive.Stalled = func(path string) { req.emit(Stalled{path}) }
	req.copyDatabases(s, &b.Archive)

	var markers servers.Markers
	dumps := req.dumps(s)
	b.Archive.Seen = markers.Watch()
	b.Archive.AcceptTorn = dumps.Accepts

	guard := req.carrySettings(s, &b)
	stored, err := backuprun.Run(ctx, s, b)
	if err != nil {
		return Result{}, err
	}
	guard.accept()
	lossalarm.WarnAfter(ctx, s, stored, req.warn)
	r := Result{Result: stored, NewKeys: notYetNamed(s, namedKeys, stored.Notes.Keys), Undumped: dumps.Lacking(markers)}
	r.Findings = findingsOf(s, r)
	return r, nil
}

// DryRun is vault.DryRun with the rules of Run. The session may be nil.
func DryRun(ctx context.Context, h local.Home, s *vault.Session, req Request) (backuprun.Result, error) {
	return backuprun.DryRun(ctx, s, req.Selection(h, s))
}

// Selection returns the request's backup with all rules that decide which files it takes, for a walk that only counts
// them. Without a session, no file is known to be the kit.
func (req Request) Selection(h local.Home, s *vault.Session) backuprun.Backup {
	b := req.Backup
	b.Archive.Home, b.Archive.Node = h.Dir, nodehost.DefaultDir()
	b.Archive.Keys.Places = KeyPlaces(h)
	b.Archive.Keys.Homes = otherHomes()
	if s != nil {
		b.Archive.Network = s.Replica.Charter().Network
		kit := keptkit.NewMatcher(h, s.Replica.Profile)
		b.Archive.Keys.Files = kit
		if b.Stream != nil && !b.Object {
			b.Stream = kit.Guard(path.Base(b.Name), b.Stream)
		}
	}
	return b
}

func (req Request) copyDatabases(s *vault.Session, o *archiver.Options) {
	copies := &database.Folder{Path: filepath.Join(s.Replica.History.Dir, "databases"), KeepLocks: o.KeepLocks}
	if err := copies.Clear(); err != nil { // Begin has made this the only backup
		req.warn("copies of databases are left from an earlier backup: %v", err)
	}
	if !req.PlainSQLite {
		o.CopyDatabase, o.DatabaseAtRest = copies.Copy, copies.AtRest
	}
}

func (req Request) dumps(s *vault.Session) *servers.Dumps {
	return &servers.Dumps{Home: s.Replica.Home.Dir, Job: req.Job, Pending: req.Pending, Declined: req.WithoutDump, Now: s.Replica.Options.Now}
}
