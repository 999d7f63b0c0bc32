package web

import (
	"cmp"
	"context"
	"path/filepath"
	"slices"

	"holdfast/app/messages"
	"holdfast/app/setup"
)

func aloneForm(o *order) form {
	ticked := o.Values["path"]
	return form{Body: pickerIn(browsedIn(o.Values), ticked, ticked), Fields: []input{
		ask(inputLines, "paths", "alone_paths").optional(), ask(inputLines, "stores", "alone_stores").forFlag("store"),
		ask(inputLines, "exclude", "exclude").optional(), ask(inputTime, "hour", "daily_hour").preset(defaultHour).optional(),
	}}
}

// alonePaths returns the folders to back up: those that are ticked, and those that are typed.
func alonePaths(o *order) []string { return slices.Concat(o.Values["path"], pathsIn(o.get("paths"))) }

func aloneArgs(o *order, more ...string) []string {
	for _, folder := range pathsIn(o.get("stores")) {
		more = append(more, "--store="+folder)
	}
	a := answers{Paths: alonePaths(o), Exclude: pathsIn(o.get("exclude")), Hour: o.get("hour")}
	return a.args(append(more, "--config="+o.cfg.JobsFile, "--language="+o.Language)...)
}

func sharesADisk(folders []messages.StoreFolder) bool {
	disks := map[int]bool{}
	for _, f := range folders {
		disks[f.Disk] = true
	}
	return len(disks) < len(folders)
}

// previewAlone has setup check the folders, and says what a store cannot protect against.
func previewAlone(_ context.Context, o *order) (report, error) {
	paths, stores := alonePaths(o), pathsIn(o.get("stores"))
	if len(paths) == 0 {
		return refuse(say("folders_none"))
	}
	if hasRelative(paths) {
		return refuseField("alone_paths", say("restore_relative"))
	}
	if hasRelative(stores) {
		return refuseField("alone_stores", say("restore_relative"))
	}
	for _, path := range paths {
		if slices.ContainsFunc(stores, func(store string) bool { return filepath.Clean(store) == filepath.Clean(path) }) {
			return refuseField("alone_stores", say("alone_in_itself", "path", path))
		}
	}
	heard, err := o.run(aloneArgs(o, "--dry-run")...)
	if err != nil {
		return o.failed(heard, err)
	}
	plan := concern{Tone: still, Text: say("alone_plan", "paths", paths, "stores", stores)}
	p := cmp.Or(decoded[messages.SetupPlan](heard), &messages.SetupPlan{})
	if sharesADisk(p.Store) {
		plan.Tone = watch
		plan.Next = say("alone_same_disk")
	}
	var points []phrase
	for _, pattern := range pathsIn(o.get("exclude")) {
		points = append(points, say("exclude_added", "pattern", pattern))
	}
	if len(p.Servers) > 0 {
		points = append(points, say("alone_dump"))
	}
	points = append(points, say("alone_space"))
	if v := p.NewVault; v != nil && v.LongPast.On() {
		points = append(points, say("alone_past", "months", v.LongPast.Monthly, "years", v.LongPast.Yearly), say("past_cost"))
	}
	return report{concern: plan, Points: append(points, say("alone_disks"), say("alone_machine"))}, nil
}

func startAlone(_ context.Context, o *order) (report, error) {
	heard, err := o.run(aloneArgs(o)...)
	end := decoded[messages.SetupEnd](heard)
	r := report{concern: setupResult(o.task, heard, end, err)}
	if end != nil {
		o.store.hold()
		v := o.vault(end.Name)
		v.changed()
		r.Buttons = []link{{URL: v.url + "/", Text: say("setup_show")}}
		r.Body = todoView{setup.LastKit(o.cfg.Home).Files(), end.Todo}
	}
	return r, nil
}
