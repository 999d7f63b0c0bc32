package servers

import (
	"path/filepath"
	"slices"
)

// This file finds the database servers whose files a backup takes.

// maxMarkers bounds the work for a source with countless copies of data folders.
const maxMarkers = 1000

// Markers are the paths of files that a running database server has in its data folder.
type Markers []string

// Watch returns an archiver.Options.Seen that collects markers.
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

// WithRecipe returns those of Servers for which a job can be written: PostgreSQL and MySQL.
func (m Markers) WithRecipe() []Server {
	return slices.DeleteFunc(m.Servers(), func(s Server) bool { return s.Obstacle == errNoRecipe })
}
