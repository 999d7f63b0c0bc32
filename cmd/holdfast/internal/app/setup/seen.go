package setup

import (
	"context"
	"path/filepath"
	"slices"

	"holdfast/vault/jobs"
	"holdfast/vault/snapshot"
)

// This file finds the database servers whose files a backup takes.

// maxMarkers bounds the work for a source with countless copies of data folders.
const maxMarkers = 1000

// Markers are the paths of files that a running database server has in its data folder.
type Markers []string

// Watch returns a snapshot.ArchiveOptions.Seen that collects markers.
func (m *Markers) Watch() func(folder, name string) {
	all := products()
	return func(folder, name string) {
		if len(*m) < maxMarkers && slices.ContainsFunc(all, func(p product) bool { return p.isMarker(name) }) {
			*m = append(*m, filepath.Join(folder, name))
		}
	}
}

// Servers returns the servers that run in the markers' folders now.
func (m Markers) Servers() (found []Server) {
	for _, marker := range m {
		for _, p := range products() {
			isNamed := slices.ContainsFunc(found, func(s Server) bool { return s.Product == p.name && s.Dir == filepath.Dir(marker) })
			if !isNamed && p.isMarker(filepath.Base(marker)) {
				found = append(found, p.serversAt(marker)...)
			}
		}
	}
	return found
}

func (p product) serversAt(marker string) []Server {
	if p.in != nil {
		return p.in(filepath.Dir(marker))
	}
	if !hasOpen(marker, p.servers...) {
		return nil
	}
	return []Server{{Product: p.name, Dir: filepath.Dir(marker), Obstacle: errNoRecipe}}
}

// FindServers walks the sources for the data folders of PostgreSQL and MySQL.
func FindServers(ctx context.Context, s Sources) []Server {
	var markers Markers
	s.walk(ctx, s.Paths, snapshot.ArchiveOptions{Seen: markers.Watch()})
	return slices.DeleteFunc(markers.Servers(), func(s Server) bool { return s.Obstacle == errNoRecipe })
}

// Undumped returns the servers in a job's folders that none of all jobs dumps, unless the job accepts that. The dump
// of another job counts only if that job works.
func (m Markers) Undumped(j jobs.Job, all []jobs.Job, works func(job string) bool) (found []jobs.Server) {
	for _, s := range m.Servers() {
		dumping := slices.DeleteFunc(slices.Clone(all), func(other jobs.Job) bool { return !s.mayBeIn([]jobs.Job{other}) })
		hasDump := slices.ContainsFunc(dumping, func(other jobs.Job) bool { return other.Name == j.Name || works(other.Name) })
		if hasDump || GoesWithoutDump(j, s.Dir) {
			continue
		}
		one := jobs.Server{Product: s.Product, Dir: s.Dir}
		if len(dumping) > 0 {
			one.DumpJob = dumping[0].Name
		}
		for _, path := range SourcesOfJob(j).Paths {
			if _, holds := within(path, s.Dir); holds && s.Command != nil {
				one.SetupPath = path
				break
			}
		}
		found = append(found, one)
	}
	return found
}

// GoesWithoutDump reports whether a job accepts that the server in a folder has no dump.
func GoesWithoutDump(j jobs.Job, dir string) bool {
	return slices.ContainsFunc(j.Values(keyWithoutDump), func(accepted string) bool {
		if !filepath.IsAbs(accepted) {
			accepted = filepath.Join(j.Dir(), accepted)
		}
		_, inside := within(accepted, dir)
		return inside
	})
}

const keyWithoutDump = "without-dump"
