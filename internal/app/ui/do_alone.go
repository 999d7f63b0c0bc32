package ui

import (
	"context"
	"path/filepath"
	"slices"

	"holdfast/internal/app/setup"
)

func aloneForm(*order) form {
	return form{Fields: []input{
		ask(inputLines, "paths", "alone_paths"), ask(inputLines, "stores", "alone_stores"),
		ask(inputTime, "hour", "daily_hour").preset(defaultHour).optional(),
	}}
}

func aloneArgs(o *order, more ...string) []string {
	for _, folder := range linesOf(o.get("stores")) {
		more = append(more, "--store="+folder)
	}
	a := answers{Paths: linesOf(o.get("paths")), Hour: o.get("hour")}
	return a.args(append(more, "--config="+o.cfg.JobsFile, "--language="+o.Language)...)
}

// previewAlone has setup check the folders, and says what a store cannot protect against.
func previewAlone(_ context.Context, o *order) (report, error) {
	paths, stores := linesOf(o.get("paths")), linesOf(o.get("stores"))
	if slices.ContainsFunc(slices.Concat(paths, stores), func(path string) bool { return !filepath.IsAbs(path) }) {
		return refuse(say("restore_relative"))
	}
	if heard, err := o.run(aloneArgs(o, "--dry-run")...); err != nil {
		return o.failed(heard, err)
	}
	plan := concern{Tone: still, Text: say("alone_plan", "paths", paths, "stores", stores)}
	return report{concern: plan, Points: []phrase{say("alone_space"), say("alone_disks"), say("alone_machine")}}, nil
}

func startAlone(_ context.Context, o *order) (report, error) {
	heard, err := o.run(aloneArgs(o)...)
	end := decoded[setupEnd](heard, "setup")
	r := report{concern: setupResult(o.task, heard, end, err)}
	if end != nil {
		v := o.vault(end.Name)
		v.changed()
		r.Buttons = []link{{URL: v.url + "/", Text: say("setup_show")}}
		r.Body = todoView{setup.LastKit(o.cfg.Home).Files(), end.Todo}
	}
	return r, nil
}
