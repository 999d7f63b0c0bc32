package servers

import (
	"cmp"
	"os"
	"path/filepath"
	"slices"
	"time"

	"holdfast/internal/system/inuse"
	"holdfast/internal/system/subpath"
	"holdfast/snapshot/archiver"
	"holdfast/vault/jobs"
)

// Dumps tells for one backup which databases need not be sound in it, because a job dumps them or the owner has declined.
type Dumps struct {
	Home     string    // HOLDFAST_HOME
	Job      *jobs.Job // that makes the backup; may be nil
	Pending  []string  // jobs that count although they have never run
	Declined []string  // paths at or above databases
	Now      func() time.Time
}

// Accepts is an archiver.Options.AcceptTorn. It needs no process, so it also judges a server in a container.
func (d *Dumps) Accepts(db archiver.TornDatabase) bool {
	if d.isDeclined(db.OnDisk) {
		return true
	}
	if db.IsDump || db.Product == inuse.SQLite {
		return false
	}
	_, works := d.jobFor(serverIn(db))
	return works
}

// serverIn adds the address of a server, if its process can be seen.
func serverIn(db archiver.TornDatabase) Server {
	for _, p := range products() {
		if p.name != db.Product || p.in == nil {
			continue
		}
		if found := p.in(db.OnDisk); len(found) > 0 {
			return found[0]
		}
	}
	return Server{Product: db.Product, Dir: db.OnDisk}
}

// Lacking returns the running servers whose files the backup has taken, and that are neither dumped nor declined.
func (d *Dumps) Lacking(m Markers) (found []jobs.Server) {
	for _, s := range m.Servers() {
		job, works := d.jobFor(s)
		if works || d.isDeclined(s.Dir) {
			continue
		}
		found = append(found, jobs.Server{Product: s.Product, Dir: s.Dir, DumpJob: job, SetupPath: d.setupPath(s)})
	}
	return found
}

func (d *Dumps) isDeclined(path string) bool {
	return slices.ContainsFunc(d.Declined, func(declined string) bool {
		_, inside := subpath.Within(declined, path)
		return inside
	})
}

// jobFor returns a job that dumps a server; empty if there is none. That of another job counts only if that job works.
func (d *Dumps) jobFor(s Server) (name string, works bool) {
	for _, j := range d.allJobs() {
		if !s.mayBeIn([]jobs.Job{j}) {
			continue
		}
		state, _ := jobs.OpenBook(d.Home).State(j.Name, d.Now())
		isOwn := d.Job != nil && d.Job.Name == j.Name
		if isOwn || !state.Succeeded.IsZero() || slices.Contains(d.Pending, j.Name) {
			return j.Name, true
		}
		name = cmp.Or(name, j.Name)
	}
	return name, false
}

// allJobs reads the files anew, since they may have been changed after the run began. They are the job's own, the
// default one, and those from which a job has run on this machine.
func (d *Dumps) allJobs() (all []jobs.Job) {
	files := []string{cmp.Or(os.Getenv(jobs.EnvConfig), filepath.Join(d.Home, jobs.FileName))}
	for _, state := range jobs.OpenBook(d.Home).Look(d.Now()) {
		files = append(files, state.File)
	}
	if d.Job != nil {
		all, files = []jobs.Job{*d.Job}, append(files, d.Job.File)
	}
	slices.Sort(files)
	for _, file := range slices.Compact(files) {
		if config, err := jobs.Load(file); err == nil { // a file that cannot be read has no job that works
			all = append(all, config.Jobs...)
		}
	}
	return all
}

// setupPath returns the job's path for which setup can add a dump of a server; empty if there is none.
func (d *Dumps) setupPath(s Server) string {
	if d.Job == nil || s.Command == nil {
		return ""
	}
	for _, path := range d.Job.AbsolutePaths("paths") {
		if _, holds := subpath.Within(path, s.Dir); holds {
			return path
		}
	}
	return ""
}
