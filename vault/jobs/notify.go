package jobs

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"

	"holdfast/internal/concern"
	"holdfast/internal/ident"
	"holdfast/internal/notify"
	"holdfast/internal/system/linkguard"
	"holdfast/internal/system/tomlfile"
	"holdfast/internal/typed"
)

// notifyKeys are the keys of the [notify] table.
func notifyKeys() []key {
	return []key{
		{name: "notify.exec", shared: true},
		{name: "notify.webhook", form: address, shared: true},
		{name: "notify.webhook-secret-file", shared: true, file: true},
		{name: "notify.mail", form: list, shared: true},
		{name: "notify.mail-from", shared: true},
		{name: "notify.smtp", shared: true, preset: notify.DefaultSMTP},
		{name: "notify.smtp-user", shared: true},
		{name: "notify.smtp-password-file", shared: true, file: true},
		// One job's success must not hide another's silence, so ping URLs are not shared.
		{name: "notify.ping-start", form: address},
		{name: "notify.ping-success", form: address},
		{name: "notify.ping-failure", form: address},
	}
}

// Notify says where a job's alarms go.
type Notify struct {
	Exec, Webhook, PingFailure             string
	Mail                                   []string
	MailFrom, SMTP, SMTPUser, PasswordFile string
	SecretFile                             string // signs messages to the webhook
}

// Config returns the routes in the form that sends on them.
func (n Notify) Config() notify.Config {
	return notify.Config{
		Exec: n.Exec, Webhook: n.Webhook, SecretFile: n.SecretFile, PingFailure: n.PingFailure,
		Mail: n.Mail, MailFrom: n.MailFrom, SMTP: n.SMTP, SMTPUser: n.SMTPUser, PasswordFile: n.PasswordFile,
	}
}

// Notify returns the job's routes for alarms.
func (j Job) Notify() Notify {
	files := notify.Config{PasswordFile: j.Value("notify.smtp-password-file"), SecretFile: j.Value("notify.webhook-secret-file")}.In(j.Dir())
	return Notify{
		Exec: j.Value("notify.exec"), Webhook: j.Value("notify.webhook"), SecretFile: files.SecretFile, PingFailure: j.Value("notify.ping-failure"),
		Mail:     slices.DeleteFunc(j.Values("notify.mail"), func(to string) bool { return strings.TrimSpace(to) == "" }),
		MailFrom: j.Value("notify.mail-from"), SMTP: j.Value("notify.smtp"), SMTPUser: j.Value("notify.smtp-user"), PasswordFile: files.PasswordFile,
	}
}

// NotifyConfig returns the job's whole table, with all its ping URLs.
func (j Job) NotifyConfig() notify.Config {
	c := j.Notify().Config()
	c.PingStart, c.PingSuccess = j.Value("notify.ping-start"), j.Value("notify.ping-success")
	return c
}

// Redact leaves only the scheme and host of each URL in a text: login, path and query may be secrets.
func Redact(text string) string { return notify.Redact(text) }

// Shared returns the [notify] table at the top of a file, whose path is absolute. Mistakes in its jobs do
// not matter. If the file exists and cannot be used, the error comes with the last table that could.
//
// SPEC: While the file is broken or refused, messages take its last readable routes.
func (b Book) Shared(file string) (Setup, error) {
	record := "notify-" + ident.SumRaw([]byte(file)).Hex()[:16] + ".json"
	var last Setup
	if b.read("", record, &last) != nil {
		last = Setup{}
	}
	n, err := readShared(file)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return last, err
	}
	// The record is only a reserve: the routes work without it.
	s := Setup{File: file, Notify: n}
	if !n.Config().HasRoute() {
		_ = linkguard.Remove(filepath.Join(b.dir, record))
	} else if !reflect.DeepEqual(s, last) {
		_ = b.write("", record, s)
	}
	return s, err
}

func readShared(file string) (Notify, error) {
	data, err := readTrusted(file)
	if err != nil {
		return Notify{}, err
	}
	return sharedIn(file, data)
}

func sharedIn(file string, data []byte) (Notify, error) {
	var top map[string]any
	shared := section{file: file, found: map[string]Setting{}}
	_, err := tomlfile.Decode(typed.Text(data), &top)
	if err == nil {
		delete(top, "jobs")
		err = shared.read("", top)
	}
	n := Job{File: file, settings: shared.found}.Notify()
	if err == nil {
		err = n.Config().Check()
	}
	if err != nil {
		return Notify{}, fmt.Errorf("%s: %s", file, Redact(err.Error()))
	}
	return n, nil
}

// Tell sends a job's alarm on each of the named routes that has not taken it yet. A crash or a failure
// repeats it and never drops it. A missed run waits while MayCatchUp is true.
func (b Book) Tell(s State, routes map[string]func() error) error {
	if s.Alarm() == "" || len(routes) == 0 || b.MayCatchUp(s) {
		return nil
	}
	return b.tell(s, routes, concern.OfJob(s.Alarm()))
}

// TellRecovery announces that a job works again, once on each route that has taken an alarm of it.
func (b Book) TellRecovery(s State, routes map[string]func() error) error {
	_, neverTold := os.Stat(filepath.Join(b.dir, s.Name, toldFile))
	if s.Result() != OK || neverTold != nil {
		return nil
	}
	return b.tell(s, routes)
}

// tell brings the routes up to date with the job's concerns. The senders word the message themselves.
func (b Book) tell(s State, senders map[string]func() error, standing ...concern.Concern) error {
	var routes []concern.Route
	for name, send := range senders {
		routes = append(routes, concern.Route{Name: name, Send: func(context.Context, concern.Notice) error {
			if err := send(); err != nil {
				return errors.New(Redact(err.Error()))
			}
			return nil
		}})
	}
	teller := concern.Teller{File: filepath.Join(b.dir, s.Name, toldFile)}
	return teller.Tell(context.Background(), routes, concern.Look{Time: s.Now, Concerns: standing})
}
