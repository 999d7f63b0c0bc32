package archiver

import "holdfast/snapshot/filesys"

// tagIn returns the name of the file, if any, beside which all is left out.
func (r *archiving) tagIn(f *filesys.Folder) (name string, found bool) {
	for _, t := range r.tags {
		if f.HasTag(t) {
			t.Used().Store(true)
			return t.Name(), true
		}
	}
	return "", false
}
