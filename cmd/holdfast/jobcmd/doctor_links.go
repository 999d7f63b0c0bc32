package jobcmd

import (
	"context"
	"time"

	"holdfast/app/setup"
	"holdfast/internal/remedy"
	"holdfast/internal/visible"
	"holdfast/node"
	"holdfast/vault/jobs"
)

const (
	linkSearchTime = 20 * time.Second // for each job
	mostLinksNamed = 100
)

// links names the links in a job's paths that lead to folders which no job backs up.
func (e *examination) links(ctx context.Context, j jobs.Job, all []jobs.Job) {
	sources := setup.SourcesOfJob(j)
	if len(sources.Paths) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, linkSearchTime)
	defer cancel()
	search := setup.NewLinkSearch(all)
	search.Walk(ctx, sources)
	for _, link := range search.Found[:min(len(search.Found), mostLinksNamed)] {
		hint := remedy.Stepf("if you do not want it, exclude the link; otherwise: %v", remedy.Command{"config", "change", j.Name, "--add-path", link.Path})
		e.note(node.Dubious, "links", hint, "job %s stores only the link %s, and not the folder %s", j.Name, visible.Name(link.Path), visible.Name(link.Target))
	}
	if more := len(search.Found) - mostLinksNamed; more > 0 {
		e.note(node.Dubious, "links", remedy.Remedy{}, "job %s has %d more such links", j.Name, more)
	}
	if ctx.Err() != nil {
		e.note(node.Skipped, "links", remedy.Remedy{}, "not all folders of job %s were searched for links", j.Name)
	}
}
