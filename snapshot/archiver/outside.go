package archiver

import "path/filepath"

// tellOutsideLink hands a link to Options.LinkOutside if it leads to a folder that lies neither in a given path nor above one.
func (r *archiving) tellOutsideLink(v *visit) {
	if r.options.LinkOutside == nil {
		return
	}
	link := filepath.Join(v.in.Path(), v.name)
	target, err := r.systems.Resolve(link)
	if err != nil {
		return
	}
	if _, source := r.targets.nearest(r.given, target); source != nil || r.targets.above[target] {
		return
	}
	if info, err := r.systems.Stat(target); err == nil && info.IsDir() {
		r.options.LinkOutside(link, target)
	}
}
