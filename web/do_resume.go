package web

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"holdfast/app/messages"
	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/linkguard"
	"holdfast/ledger"
	"holdfast/p2p/network/invitation"
	"holdfast/recovery/resume"
	"holdfast/recovery/settings"
	"holdfast/web/overview"
)

// recoveredVault returns the vault of a machine that has one, and may only read it.
func (s *Server) recoveredVault() *vaultState {
	names, _ := s.names() // setup says why they cannot be read
	if len(names) != 1 || s.rightsIn(s.vault(names[0])) != ledger.Read {
		return nil
	}
	return s.vault(names[0])
}

func resumeForm(o *order) form {
	return factsForm(o, func(f overview.Facts) form {
		var paths []string
		for _, src := range f.Sources {
			paths = append(paths, slices.DeleteFunc(slices.Clone(src.AllPaths), func(p string) bool { return !isFolder(p) })...)
		}
		slices.Sort(paths)
		folders := input{Kind: inputLines, Name: "paths", Label: say("step_folders"), About: say("resume_folders")}
		fields := []input{
			folders.preset(strings.Join(slices.Compact(paths), "\n")), ask(inputTime, "hour", "daily_hour").preset(defaultHour).optional(),
		}
		if old := ask(inputMany, "device", "resume_old").optional(); len(deviceOptions(f)) > 0 {
			old.Options = deviceOptions(f)
			fields = append(fields, old)
		}
		if !o.hasJoined() {
			offer := ask(inputNumber, "offer", "resume_offer").preset("500").folded()
			fields = append(fields, ask(inputLines, "line", "resume_line").optional(), offer)
		}
		return form{Fields: fields}
	})
}

func previewResumption(ctx context.Context, o *order) (report, error) {
	paths, f := pathsIn(o.get("paths")), o.know(o.Vault).Facts
	if i := slices.IndexFunc(paths, func(p string) bool { return !isFolder(p) }); i >= 0 {
		return refuseField("step_folders", say("resume_no_folder", "path", paths[i]))
	}
	if f.HasStopped {
		return refuse(say("backups_stopped_recovered", "names", f.Next.Names))
	}
	r := report{concern: concern{Tone: still, Text: say("resume_effect", "paths", paths)}}
	if o.get("line") != "" {
		inv, err := networkInvitation(o.get("line"))
		if err != nil {
			return r, err
		}
		if r.Points = []phrase{say("join_invited", "network", inv.Network, "name", inv.Name)}; inv.Kind == invitation.Operator {
			r.Points = append(r.Points, say("resume_operator", "offer", o.get("offer")))
		}
	}
	machines, err := o.Vault.Machines(ctx) // without them, the backup would store what they have excluded
	if err != nil {
		return r, err
	}
	jobs := resume.RulesFor(machines, paths)
	r.Body = jobs
	r.Points = slices.Concat(r.Points, rulePoints(jobs), leftBehind(f, paths))
	for _, d := range deviceOptions(f) {
		if slices.Contains(o.Values["device"], d.Value) {
			r.Points = append(r.Points, say("revoke_effect", "name", d.Label))
		} else {
			r.Points = append(r.Points, say("resume_keeps", "name", d.Label))
		}
	}
	r.Points = append(r.Points, say("resume_rights"))
	if f.Unguarded {
		r.Points = append(r.Points, say("resume_guards"))
	}
	if o.Values.Has("device") {
		r.Points = append(r.Points, say("resume_new_key"))
		r.Points = append(r.Points, voided(f)...)
	}
	return r, nil
}

// rulePoints shows each rule that is taken over, since a thief may have written it.
func rulePoints(jobs []settings.Job) (points []phrase) {
	for _, j := range jobs {
		for _, k := range j.Keys.Without("paths") {
			points = append(points, say("resume_rule", "paths", j.Paths(), "rule", k.Name, "values", wholeText(strings.Join(k.Values, ", "))))
		}
	}
	return points
}

func (s *Server) reviewedFile() string { return filepath.Join(s.cfg.Home.Dir, "resume-from-page.toml") }

// writeReviewed writes the jobs of the preview into a file for setup, and returns the flags that accept it.
func writeReviewed(o *order) (flags []string, _ error) {
	jobs, _ := o.Previewed.Body.([]settings.Job)
	if len(jobs) == 0 {
		return nil, nil
	}
	jobs = slices.Clone(jobs)
	for i, j := range jobs {
		if o.get("hour") != "" {
			jobs[i].Keys = j.Keys.With("schedule", "daily "+o.get("hour"))
		}
	}
	file := o.reviewedFile()
	text := resume.Text(resume.ItemsOf(settings.Settings{Jobs: jobs}))
	return []string{"--take-over", "--resume=" + file}, atomicfile.WriteFile(file, []byte(text), 0o600)
}

// leftBehind names each path of the earlier backups that lies in none of the folders, with the folder that takes its place.
func leftBehind(f overview.Facts, folders []string) (points []phrase) {
	var old []string
	for _, src := range f.Sources {
		old = resume.Union(old, src.AllPaths)
	}
	for _, src := range f.Sources {
		for _, path := range src.AllPaths {
			holds := func(folder string) bool {
				inside, err := filepath.Rel(folder, path)
				return err == nil && filepath.IsLocal(inside)
			}
			switch heir := resume.NewPlace(path, old, folders); {
			case slices.ContainsFunc(folders, holds):
			case heir != "":
				points = append(points, say("resume_moved", "folder", heir, "path", path, "host", src.Host))
			default:
				points = append(points, say("resume_left_out", "path", path, "host", src.Host))
			}
		}
	}
	return points
}

func isFolder(path string) bool {
	info, err := os.Stat(path)
	return filepath.IsAbs(path) && err == nil && info.IsDir()
}

// resumeBackups locks the old machines out before the first backup, so that they cannot read it. It can be repeated.
func resumeBackups(_ context.Context, o *order) (report, error) {
	if inv, err := networkInvitation(o.get("line")); err == nil {
		if joined := o.join(o.task, o.get("line"), inv.Kind == invitation.Operator, o.get("offer"), ""); joined.Tone == bad {
			return report{concern: joined}, nil
		}
	}
	flags, err := writeReviewed(o)
	if err != nil {
		return report{}, err
	}
	defer linkguard.Remove(o.reviewedFile())
	flags = append(flags, "--config="+o.cfg.JobsFile, "--language="+o.Language)
	for _, key := range o.Values["device"] {
		switch heard, err := o.run("vault", "device", "revoke", withKit, "--", key); {
		case heard.exitName() == "E_NO_RIGHT": // as for a machine that is revoked already; setup fails unless it is
			flags = append(flags, "--revoke="+key)
		case err != nil:
			return o.failed(heard, err)
		}
	}
	a := answers{Paths: pathsIn(o.get("paths")), Hour: o.get("hour")}
	heard, err := o.run(a.args(append(flags, withKit)...)...)
	end := decoded[messages.SetupEnd](heard)
	result := setupResult(o.task, heard, end, err)
	if err != nil || end == nil || !end.Complete {
		result.Tone = bad // so that it can be repeated
		return report{concern: result}, nil
	}
	o.forgetVault(o.Vault)
	return report{concern: result, Body: todoView{Todo: end.Todo}}, nil
}
