package archiver

import "fmt"

// Rules returns what a user has given to leave something out, as texts.
func (o Options) Rules() []string {
	out := []string{fmt.Sprint(o.ExcludeCaches, o.OneFileSystem)}
	for text, fold := range o.Exclude.All() {
		out = append(out, fmt.Sprint(fold, text))
	}
	if o.IgnoreFile != "" {
		out = append(out, "/"+o.IgnoreFile) // no marker has a slash
	}
	return append(out, o.ExcludeIfPresent...)
}
