package web

import (
	"context"
	"crypto/rand"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"holdfast/app/messages"
	"holdfast/internal/notify"
	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/linkguard"
	"holdfast/vault/jobs"
)

// jobActions change the job that the address names. They run holdfast config change, which can set no command or hook.
func jobActions() []action {
	return []action{
		{Name: "folders", Tab: "jobs", Template: "folders", Form: ofJob(foldersForm), Preview: previewFolders, Do: changeAsPreviewed("folders_next")},
		{Name: "schedule", Tab: "jobs", Form: ofJob(scheduleForm), Do: changeSchedule},
		{Name: "keep", Tab: "jobs", Form: ofJob(keepForm), Preview: previewKeep, Do: changeAsPreviewed("keep_next")},
		{Name: "route", Tab: "jobs", Template: "route", Form: ofJob(routeForm), Do: changeRoute},
		{Name: "test-route", Tab: "jobs", Template: "route", Form: ofJob(testForm), Do: testRoute},
	}
}

// jobButtons lead to the actions that apply to a job.
func jobButtons(v *vaultState, j jobs.Job) (all []link) {
	for _, a := range jobActions() {
		if (a.Name != "folders" || j.Value("command") == "") && (a.Name != "test-route" || j.Notify().Config().HasRoute()) {
			all = append(all, v.button(a.Name, "job", j.Name))
		}
	}
	return all
}

// job returns the job of an order as the file has it now; its name is empty if there is none.
func (o *order) job() (j jobs.Job) {
	config, _ := jobs.Load(o.cfg.JobsFile) // the tab says why
	if found, err := config.Select(o.get("job")); err == nil {
		j = found[0]
	}
	return j
}

func ofJob(of func(*order, jobs.Job) form) func(*order) form {
	return func(o *order) form {
		if j := o.job(); j.Name != "" {
			return of(o, j)
		}
		return obstacle(say("no_such_job"))
	}
}

// changeJob returns nil and the failure if the command has changed nothing.
func (o *order) changeJob(input string, flags ...string) (*messages.ConfigChange, report) {
	args := slices.Concat([]string{"config", "change", "--config=" + o.cfg.JobsFile}, flags, []string{"--", o.get("job")})
	heard, err := o.converseIn("", o.task, input, args)
	if m := decoded[messages.ConfigChange](heard); m != nil {
		return m, report{concern: concern{Tone: sound, Text: say("job_changed", "job", o.get("job"))}}
	}
	return nil, report{concern: failed(o.task, heard, say("job_unchanged"), err)}
}

// changeAsPreviewed uses the flags that a preview has kept, and so does what was shown even if the file has changed.
func changeAsPreviewed(nextKey string) func(context.Context, *order) (report, error) {
	return func(_ context.Context, o *order) (report, error) {
		flags, _ := o.Previewed.Body.([]string)
		m, r := o.changeJob("", flags...)
		if m != nil {
			r.Next = say(nextKey)
		}
		return r, nil
	}
}

func scheduleForm(_ *order, j jobs.Job) form {
	s := j.Schedule
	days := input{Kind: inputMany, Name: "day", Label: say("schedule_days", "job", j.Name), Optional: true}
	for i := range 7 {
		d := time.Weekday((i + 1) % 7)
		name := strings.ToLower(d.String()[:3])
		runs := s.Weekdays == nil || slices.Contains(s.Weekdays, int(d))
		days.Options = append(days.Options, option{Value: name, Label: say("day_" + name), Chosen: runs})
	}
	hour, other := ask(inputTime, "hour", "schedule_hour").preset(defaultHour).optional(), ask(inputText, "other", "schedule_other").optional()
	if len(s.Calendar()) == 1 && len(s.Hours) == 1 && len(s.Minutes) == 1 && s.Days == nil && s.Months == nil {
		hour.Value = time.Date(0, 1, 1, s.Hours[0], s.Minutes[0], 0, 0, time.UTC).Format("15:04")
	} else {
		other.Value = s.String()
	}
	other.Folded = other.Value == ""
	return form{Fields: []input{days, hour, other}}
}

func changeSchedule(_ context.Context, o *order) (report, error) {
	text, days := o.get("other"), strings.Join(o.Values["day"], ",")
	if len(o.Values["day"]) == 7 {
		days = "daily"
	}
	if text == "" && (days == "" || o.get("hour") == "") {
		return refuse(say("schedule_missing"))
	} else if text == "" {
		text = days + " " + o.get("hour")
	}
	m, r := o.changeJob("", "--schedule="+text)
	if m != nil {
		r.Next = say("schedule_next", "time", m.Due.OrZero())
	}
	return r, nil
}

func keepForm(_ *order, j jobs.Job) (f form) {
	for _, rule := range []string{"within", "daily", "weekly", "monthly", "yearly"} {
		in := input{Kind: inputText, Name: rule, Label: say("keep_"+rule, "job", j.Name), Value: j.Value("keep." + rule), Optional: true}
		if _, err := strconv.ParseUint(in.Value, 10, 32); rule == "within" {
			in.About = say("keep_within_about")
		} else if err == nil || in.Value == "" { // or else it is unlimited
			in.Kind = inputNumber
		}
		f.Fields = append(f.Fields, in)
	}
	for _, s := range j.Settings() { // the rules that only the file has must not be hidden
		rule, ok := strings.CutPrefix(s.Key(), "keep.")
		if ok && rule != "hold" && len(j.Values(s.Key())) == 1 && !slices.ContainsFunc(f.Fields, func(in input) bool { return in.Name == rule }) {
			in := input{Kind: inputText, Name: rule, Label: say("keep_other", "rule", rule)}
			f.Fields = append(f.Fields, in.preset(j.Value(s.Key())).optional())
		}
	}
	hold := ask(inputCheck, "hold", "keep_hold").optional()
	if j.Value("keep.hold") == "true" {
		hold.Value = "yes"
	}
	f.Fields = append(f.Fields, hold)
	return f
}

// previewKeep keeps the flags for changeAsPreviewed.
func previewKeep(_ context.Context, o *order) (report, error) {
	var flags []string
	for _, in := range keepForm(o, o.job()).Fields {
		if value := o.get(in.Name); value != in.Value && in.Kind == inputCheck {
			flags = append(flags, "--keep="+in.Name+"="+strings.ReplaceAll(value, "yes", "true"))
		} else if value != in.Value {
			flags = append(flags, "--keep="+in.Name+"="+value)
		}
	}
	if len(flags) == 0 {
		return refuse(say("keep_same"))
	}
	m, r := o.changeJob("", append([]string{"--dry-run"}, flags...)...)
	if m == nil {
		return r, nil
	}
	r = report{concern: concern{Tone: still, Text: say("keep_none_expire")}, Body: flags}
	if m.Expiring > 0 {
		r.Tone, r.Text = watch, say("keep_expiring", "number", strconv.Itoa(m.Expiring))
	}
	if m.Oldest != nil {
		r.Points = append(r.Points, say("keep_oldest", "time", m.Oldest.OrZero()))
	}
	if o.get("hold") != "" {
		r.Points = append(r.Points, say("keep_holds_last"))
	}
	return r, nil
}

// routeView says where a job's alarms go now. It has no secret.
type routeView struct {
	Job    string
	Routes []phrase
	Own    bool
}

func testForm(_ *order, j jobs.Job) form {
	n, view := j.Notify(), routeView{Job: j.Name, Own: j.HasOwnRoutes()}
	for _, to := range n.Mail {
		view.Routes = append(view.Routes, say("route_by_mail", "address", to))
	}
	if n.Webhook != "" {
		view.Routes = append(view.Routes, say("route_by_chat", "address", notify.Redact(n.Webhook)))
	}
	if n.Exec != "" {
		view.Routes = append(view.Routes, say("route_by_command"))
	}
	return form{Body: view}
}

func routeForm(o *order, j jobs.Job) form {
	f, n := testForm(o, j), j.Notify()
	f.Fields = []input{
		ask(inputText, "mail", "route_mail").preset(strings.Join(n.Mail, ", ")).optional(), ask(inputText, "smtp", "route_smtp").preset(n.SMTP).optional(),
		ask(inputText, "smtp-user", "route_user").preset(n.SMTPUser).optional(), ask(inputSecret, "password", "route_password").forFlag("smtp-password-file").optional(),
		ask(inputSecret, "webhook", "route_webhook").optional(),
	}
	if n.Webhook != "" {
		f.Fields = append(f.Fields, input{Kind: inputCheck, Name: "no-webhook", Label: say("route_no_webhook"), Optional: true})
	}
	return f
}

// passwordFiles begins the names of the files in which the page stores a mail server's password.
const passwordFiles = "smtp-password-"

func changeRoute(_ context.Context, o *order) (report, error) {
	old, webhook, file := o.job().Notify(), o.get("webhook"), ""
	flags := []string{"--mail=" + o.get("mail"), "--smtp=" + o.get("smtp"), "--smtp-user=" + o.get("smtp-user")}
	if webhook != "" {
		flags = append(flags, "--webhook=-")
	} else if o.get("no-webhook") != "" {
		flags = append(flags, "--webhook=")
	}
	if o.get("password") != "" { // a new file, since the old password must work until the change is saved
		file = filepath.Join(o.cfg.Home.Dir, passwordFiles+strings.ToLower(rand.Text()[:8]))
		if err := atomicfile.WriteFile(file, []byte(o.get("password")+"\n"), 0o600); err != nil {
			return report{}, err
		}
	}
	if file != "" || o.get("smtp-user") == "" {
		flags = append(flags, "--smtp-password-file="+file)
	}
	m, r := o.changeJob(webhook, flags...)
	o.dropUnusedPasswords(file, old.PasswordFile)
	if m != nil {
		r.Next = say("route_tested")
	}
	return r, nil
}

// dropUnusedPasswords removes those of the page's own files that the jobs' file does not name.
func (o *order) dropUnusedPasswords(files ...string) {
	text, err := os.ReadFile(o.cfg.JobsFile)
	for _, file := range files {
		name := filepath.Base(file)
		if own := filepath.Join(o.cfg.Home.Dir, name); err == nil && file == own && strings.HasPrefix(name, passwordFiles) &&
			len(name) == len(passwordFiles)+8 && !strings.Contains(strings.ReplaceAll(string(text), "\x00", ""), name) { // UTF-16 has zeros
			_ = linkguard.Remove(file) // only its owner can read it
		}
	}
}

func testRoute(_ context.Context, o *order) (report, error) {
	heard, err := o.converseIn("", o.task, "", []string{"config", "check", "--notify", "--config=" + o.cfg.JobsFile, "--", o.get("job")})
	if err != nil {
		return report{concern: failed(o.task, heard, say("route_test_failed"), err)}, nil
	}
	return succeed(say("route_test_sent"), say("route_test_sent_next"))
}
