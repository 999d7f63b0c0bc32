package jobs

import (
	"fmt"
	"slices"
	"strings"
)

// WithoutJob returns the draft without a job's tables. The comments above the next table stay. It fails for a job that
// is written in another form than [jobs.NAME].
func (d Draft) WithoutJob(name string) (Draft, error) {
	var kept, comments strings.Builder
	isInJob := false
	for line := range strings.Lines(d.text) {
		bare := strings.TrimSpace(line)
		if strings.HasPrefix(bare, "[") {
			isInJob = strings.HasPrefix(bare, "[jobs."+name+"]") || strings.HasPrefix(bare, "[jobs."+name+".")
		}
		switch {
		case !isInJob:
			kept.WriteString(comments.String() + line)
			comments.Reset()
		case strings.HasPrefix(bare, "#"):
			comments.WriteString(line)
		case bare != "":
			comments.Reset()
		}
	}
	next, err := Draft{Config: Config{File: d.File}, crlf: d.crlf}.with(kept.String())
	others := slices.DeleteFunc(slices.Clone(d.Jobs), func(j Job) bool { return j.Name == name })
	if err != nil || !slices.EqualFunc(next.Jobs, others, isSameJob) {
		return d, fmt.Errorf("%s: job %s can only be removed by hand", d.File, name)
	}
	return next, nil
}

func isSameJob(a, b Job) bool {
	return a.Name == b.Name && slices.EqualFunc(a.Settings(), b.Settings(), func(s, t Setting) bool {
		return s.Key() == t.Key() && slices.Equal(s.values, t.values)
	})
}
