package web

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"holdfast/app/messages"
	"holdfast/web/overview"
)

// This file holds the restore of whole machines as they were before a loss. A single snapshot would leave the owner
// with a later dump, which the intruder may have forged.

// setBackButton leads to that restore, for the last snapshots before some losses. Pairs are further values of its form.
func (v *vaultState) setBackButton(snapshots []string, pairs ...string) link {
	for _, id := range snapshots {
		pairs = append(pairs, "use-snapshot", id)
	}
	return v.button("set-back", pairs...)
}

// machineButtons offers to set back the machine of a loss, if that has further sources.
func machineButtons(v *vaultState, f overview.Facts, host string) []link {
	sources := 0
	for _, src := range f.Sources {
		if src.Host == host {
			sources++
		}
	}
	if sources < 2 {
		return nil
	}
	var before []string
	for _, l := range f.Losses {
		isHere := l.Host == host && l.Snapshot != ""
		if isHere && !slices.Contains(before, l.Snapshot) {
			before = append(before, l.Snapshot)
		}
	}
	return []link{v.setBackButton(before, "host", host)}
}

// folderBeside returns a path beside another that does not exist yet.
func folderBeside(first string) string {
	folder := filepath.Clean(first) + "-before-loss"
	for n, free := 2, folder; ; n++ {
		if _, err := os.Lstat(free); err != nil {
			return free
		}
		free = fmt.Sprintf("%s-%d", folder, n)
	}
}

func setBackForm(o *order) form {
	return factsForm(o, func(overview.Facts) form {
		first := o.get("beside")
		if first == "" {
			home, _ := os.UserHomeDir() // without one, the user types the whole path
			first = filepath.Join(home, "restored")
		}
		return form{Fields: []input{ask(inputText, "target", "restore_target").preset(folderBeside(first))}}
	})
}

func setBack(_ context.Context, o *order) (report, error) {
	target := typedPlace(o.get("target"))
	if !filepath.IsAbs(target) {
		return refuseField("restore_target", say("restore_relative"))
	}
	if _, err := os.Lstat(target); err == nil { // its later files would stay
		return refuseField("restore_target", say("restore_exists"))
	}
	named := o.Values["use-snapshot"]
	if len(named) == 0 {
		return refuse(say("sudden_none"))
	}
	args := []string{"restore", "latest", "--all-hosts", "--target=" + target}
	heard, err := o.run(append(args, o.flags("use-snapshot", "host", "at")...)...)
	if choice := decoded[messages.LossChoice](heard); choice != nil { // another loss has come since
		choice.Before = append(choice.Before, named...)
		return report{concern: afterLoss(o.Vault, target, choice, "host", o.get("host"), "at", o.get("at"))}, nil
	}
	if flaw, isFlawed := flawOf(o.task, target, heard, err); isFlawed {
		return report{concern: flaw}, nil
	}
	r := report{concern: concern{Tone: sound, Text: say("recover_done", "target", target)}, Lines: commandsOf(o.task.snapshot().steps, false)}
	for _, l := range o.know(o.Vault).Facts.Losses {
		if slices.Contains(named, l.Snapshot) {
			r.Points = append(r.Points, say("set_back_to", "place", say("source_name", "host", l.Host, "paths", l.Paths), "time", l.Before))
		}
	}
	if o.recoveredVault() != nil {
		r.Buttons = []link{o.Vault.button("resume")}
	}
	return r, nil
}
