package jobcmd

import (
	"strings"

	"holdfast/health"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/node"
	"holdfast/recovery/resume"
	"holdfast/recovery/settings"
	"holdfast/vault/jobs"
)

// notResumed names what a lost machine did, and this one does not.
func (e *examination) notResumed() {
	all, err := resume.Book{Home: e.home, Vault: e.vault}.Pending()
	if err != nil {
		e.note(node.Dubious, "settings", health.HintResume().Step(), "%v", err)
	}
	for _, p := range all {
		e.note(node.Dubious, "settings", health.HintResume().Step(), "not resumed from %s: %s", p.Machine, resume.Titles(p.Items))
	}
}

// travelling names what a new machine would not get back from the vault.
func (e *examination) travelling(files ...string) {
	const check = "settings"
	here, err := settings.Collect(e.home, e.vault, files...)
	var carried settings.Settings
	if err == nil {
		_, carried, err = settings.Encode(here)
	}
	if err != nil {
		e.note(node.Dubious, check, remedy.Stepf("correct that file"), "backups do not store this machine's current settings: %v", err)
		return
	}
	if carried.Omitted > 0 {
		e.note(node.Dubious, check, remedy.Stepf("keep a copy of holdfast.toml and of %v elsewhere", remedy.Command{"s3", "key", "list"}),
			"%d jobs, copies or access keys do not fit into the vault's settings", carried.Omitted)
	}
	isSettled := false // the owner has said that the commands stay here
	for _, j := range carried.Jobs {
		hasChosen := j.Keys.Values(settings.OptIn) != nil
		isSettled = isSettled || hasChosen
		if !j.HasLog() { // setup writes such a job anew
			e.withheld(j.Keys, " of job "+j.Name, hasChosen)
		}
	}
	e.withheld(carried.Notify, "", isSettled)
}

func (e *examination) withheld(keys settings.Keys, ofJob string, hasChosen bool) {
	result, hint := node.Dubious, "write it down; or, if it holds no secret, put "+settings.OptIn+" = true at the top of holdfast.toml; false ends this warning"
	if hasChosen {
		result, hint = node.Good, ""
	}
	for _, k := range keys {
		if k.Withheld && jobs.TakesCommand(k.Name) {
			e.note(result, "settings", remedy.Remedy{Text: hint}, "a new machine will ask for %s%s%s: it may hold a secret, so the vault does not store it",
				k.Name, ofJob, prose.Mark(len(k.Values) > 0, " ("+strings.Join(k.Values, " ")+" ...)"))
		}
	}
}
