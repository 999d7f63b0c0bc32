package archiver

import "holdfast/snapshot"

// Scope returns the scope of a backup of some paths, as far as it is known before the walk: by the paths and patterns.
func (o Options) Scope(paths []string) snapshot.Scope {
	var record snapshot.Omissions
	record.Rules(o.Exclude, nil)
	return snapshot.NewScope(paths, &record.Omitted)
}
