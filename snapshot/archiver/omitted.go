package archiver

import "holdfast/snapshot"

// omit records that the content at a path is deliberately not stored.
func (r *archiving) omit(path string) {
	if path == "" {
		path = "/"
	}
	r.omitted.Add(&r.omitted.Paths, path)
}

// Omitted returns Snapshot.Omitted for the last call of Paths, after that call.
func (a *Archiver) Omitted() *snapshot.Omitted {
	run := a.run.Load()
	if run == nil {
		return nil
	}
	o := run.omitted
	for _, p := range run.keys.paths() {
		o.Add(&o.Paths, p)
		o.Add(&o.Keys, p)
	}
	isTruncated := o.Truncated
	for _, p := range a.MountedSoFar() {
		if !transientMount.MatchString(p) {
			o.Add(&o.Mounts, p)
		}
	}
	o.Truncated = isTruncated // mounts are no omissions
	if run.ignores != nil {
		run.ignores.record(&o.Omitted, run.options.IgnoreFile)
	}
	return &o.Omitted
}
