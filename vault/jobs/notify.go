package jobs

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"reflect"

	"holdfast/internal/concern"
	"holdfast/internal/ident"
	"holdfast/internal/notify"
	"holdfast/internal/system/linkguard"
	"holdfast/internal/system/tomlfile"
	"holdfast/internal/typed"
)

// notifyKeys are the keys of the [notify] table.
func notifyKeys() (all []key) {
	forms := map[notify.Form]form{notify.FormURL: address, notify.FormAddresses: list}
	for _, s := range new(notify.Config).Settings() {
		// One job's success must not hide another's silence, so a monitor's URLs are not shared.
		isShared := s.Route != ""
		all = append(all, key{
			name: notifyPrefix + s.Key, form: forms[s.Form], shared: isShared, preset: s.Default,
			file: s.Form == notify.FormFile, runs: s.Form == notify.FormCommand,
		})
	}
	return all
}

const notifyPrefix = "notify."

// Notify says where a job's alarms go. It has no URL for a start or a success.
type Notify notify.Config

// Config returns the routes in the form that sends on them.
func (n Notify) Config() notify.Config { return notify.Config(n) }

// Notify returns the job's routes for alarms.
func (j Job) Notify() Notify {
	c := j.NotifyConfig()
	c.PingStart, c.PingSuccess = "", ""
	return Notify(c)
}

// NotifyConfig returns the job's whole table, with all its ping URLs.
func (j Job) NotifyConfig() (c notify.Config) {
	for _, s := range c.Settings() {
		c.Set(s, j.Values(notifyPrefix+s.Key))
	}
	return c.In(j.Dir())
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
