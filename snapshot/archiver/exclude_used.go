package archiver

import (
	"fmt"
	"strconv"
)

// Rules returns what a user has given to leave something out, as texts.
func (o Options) Rules() []string {
	out := make([]string, 0, o.Exclude.Len()+2+len(o.ExcludeIfPresent))
	out = append(out, fmt.Sprint(o.ExcludeCaches, o.OneFileSystem))
	for text, fold := range o.Exclude.All() {
		out = append(out, strconv.FormatBool(fold)+text)
	}
	if o.IgnoreFile != "" {
		out = append(out, "/"+o.IgnoreFile) // no marker has a slash
	}
	return append(out, o.ExcludeIfPresent...)
}
