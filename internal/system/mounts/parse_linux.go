package mounts

import (
	"strings"

	"github.com/moby/sys/mountinfo"
)

// Parse reads the text of a file mountinfo. It passes over a line that the library refuses, such as that of an overlay
// with very many layers, so that one mount cannot hide all others.
func Parse(text string) (all []*mountinfo.Info) {
	for line := range strings.Lines(text) {
		if one, err := mountinfo.GetMountsFromReader(strings.NewReader(line), nil); err == nil {
			all = append(all, one...)
		}
	}
	return all
}
