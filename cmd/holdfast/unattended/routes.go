package unattended

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"holdfast/app/messages"
	"holdfast/cmd/holdfast/cli"
	"holdfast/internal/notify"
	"holdfast/vault/jobs"
)

// EnvConfig names holdfast.toml.
const EnvConfig = jobs.EnvConfig

// RouteFlags adds the flags that have the names of the keys of [notify].
func RouteFlags(fl *pflag.FlagSet, t *notify.Config) {
	for _, s := range t.Settings() {
		switch {
		case s.Route == "":
		case s.Form == notify.FormAddresses:
			fl.StringSliceVar(&t.Mail, s.Key, nil, s.Usage)
		default:
			fl.StringVar(s.Text, s.Key, s.Default, s.Usage)
		}
	}
}

// RouteArgs is the reverse of RouteFlags, for a command that starts in another folder.
func RouteArgs(t notify.Config) (args []string) {
	t = t.WithoutUnused().In(cli.Absolute(".")) // each run would warn of unused flags
	for _, s := range t.Settings() {
		for _, value := range t.Values(s) {
			args = append(args, "--"+s.Key, value)
		}
	}
	return args
}

// ShellFor runs the commands of a file's [notify] tables; without a file, in the current folder.
func ShellFor(file string) notify.Shell {
	h, _ := cli.Home() // without one it is empty
	return jobs.AlarmShell(file, h.Dir)
}

// RoutesOf returns the command, webhook and mailboxes of a table.
func RoutesOf(s jobs.Setup) []notify.Route { return s.Notify.Config().Routes(ShellFor(s.File)) }

// Origin is embedded in every message that goes out on a route.
type Origin struct {
	Vault     string `json:"vault"`                // its ID; empty if unknown
	VaultName string `json:"vault_name,omitempty"` // on the sending machine
	Machine   string `json:"machine"`              // that sends the message
}

// OriginOf names a vault, given by its ID, and this machine.
func OriginOf(vault string) Origin {
	o := Origin{Vault: vault, Machine: cli.Hostname()}
	if h, err := cli.Home(); err == nil && vault != "" {
		o.VaultName, _ = h.Find(vault) // a guardian's machine has no name for it
	}
	return o
}

// Wrap returns an event for a route. Line is what a command or a plain webhook receives.
func (o Origin) Wrap(kind string, open bool, text string, line cli.Message) notify.Message {
	var b bytes.Buffer
	_ = cli.WriteMessage(&b, line) // a buffer takes all
	m := notify.Message{Kind: kind, Open: open, Text: text, Vault: o.Vault, Machine: o.Machine, JSON: bytes.TrimSpace(b.Bytes())}
	if o.VaultName != "" {
		m.Vault = o.VaultName + " (" + o.Vault + ")"
	}
	return m
}

// EventMessage is sent on a route by watch, run and the commands that test routes, for the kinds test, job_test, route_changed and log_ended.
type EventMessage struct {
	ID      string   `json:"id"`   // of this event
	Kind    string   `json:"kind"` // test, job_test, route_changed or log_ended
	Who     string   `json:"who"`  // the machine
	Open    bool     `json:"open"` // the event still needs a person
	Message string   `json:"message"`
	Time    cli.Time `json:"time,omitzero"` // of the event
	Job     string   `json:"job,omitempty"`
	Origin
}

func (EventMessage) MessageType() string { return "news" }

func (m EventMessage) Wrapped() notify.Message { return m.Wrap(m.Kind, m.Open, m.Message, m) }

// TestMessage is the test of a job's routes, or with an empty name of other routes.
func TestMessage(vault, job string) notify.Message {
	now := time.Now()
	m := EventMessage{
		ID: fmt.Sprint("test/", now.UnixMilli()), Kind: "test", Who: cli.Hostname(), Time: cli.Time(now), Job: job, Origin: OriginOf(vault),
		Message: cli.Hostname() + ": test message; alarms will arrive this way",
	}
	if job != "" {
		m.ID, m.Kind, m.Message = fmt.Sprintf("job_test/%s/%d", job, now.UnixMilli()), "job_test", cli.Hostname()+": test message of job "+job
	}
	return m.Wrapped()
}

// RouteChange tells a job's earlier routes where its alarms go from now on.
func RouteChange(vault, job string, to []notify.Route) notify.Message {
	var labels []string
	for _, r := range to {
		labels = append(labels, r.Label)
	}
	now := time.Now()
	return EventMessage{
		ID: fmt.Sprintf("route_changed/%s/%d", job, now.UnixMilli()), Kind: "route_changed", Who: cli.Hostname(), Time: cli.Time(now), Job: job,
		Origin: OriginOf(vault), Message: fmt.Sprintf("%s: the alarm route of job %s is being changed to: %s. "+
			"If you do not expect that, check who uses this machine.", cli.Hostname(), job, strings.Join(labels, ", ")),
	}.Wrapped()
}

// LogEnd tells that a job no longer keeps the log of a database.
func LogEnd(vault, job, database string) notify.Message {
	now := time.Now()
	return EventMessage{
		ID: fmt.Sprintf("log_ended/%s/%d", job, now.UnixMilli()), Kind: "log_ended", Who: cli.Hostname(), Time: cli.Time(now), Job: job,
		Origin: OriginOf(vault), Message: fmt.Sprintf("%s: the log of database %s is being turned off, so only its dumps will be kept. "+
			"If you do not expect that, check who uses this machine.", cli.Hostname(), database),
	}.Wrapped()
}

// SendTest sends a message on every route, and says which have accepted it.
func SendTest(ctx context.Context, a *cli.App, routes []notify.Route, m notify.Message) (failed error) {
	for _, r := range routes {
		if err := r.Send(ctx, m); err != nil {
			failed = errors.Join(failed, err)
		} else {
			a.Say("%s has accepted a test message", r.Label)
		}
	}
	return failed
}

// TestInstalled tests the routes of a new timer. A failure is only a warning: the timer does its
// work anyway, and sends what is due once the route works. Again is the command that repeats the test.
func TestInstalled(ctx context.Context, a *cli.App, routes []notify.Route, m notify.Message, again string) {
	for i, r := range routes {
		if err := SendTest(ctx, a, routes[i:i+1], m); err != nil {
			a.WarnAs(messages.WarnNotSent, "the test message FAILED: %v", err)
			a.WarnAs(messages.WarnNotSent, "the timer is installed, but no alarm arrives by %s; fix that, then: %s", r.Label, again)
		}
	}
}
