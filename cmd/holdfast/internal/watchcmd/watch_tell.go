package watchcmd

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/internal/access"
	"holdfast/cmd/holdfast/internal/cli"
	"holdfast/cmd/holdfast/internal/exit"
	"holdfast/internal/notify"
	"holdfast/internal/system/shell"
	"holdfast/vault/jobs"
)

// EnvConfig names holdfast.toml.
const EnvConfig = "HOLDFAST_CONFIG"

// routeFlags adds the flags that have the names of the keys of [notify].
func routeFlags(c *cobra.Command, t *notify.Config) {
	f := c.Flags()
	f.StringVar(&t.Exec, "exec", "", "shell command to run for each event")
	f.StringVar(&t.Webhook, "webhook", "", "URL of a chat service's webhook, or any other to which each event is sent as JSON")
	f.StringVar(&t.SecretFile, "webhook-secret-file", "", "file with the signing secret of a DingTalk or Feishu robot")
	f.StringSliceVar(&t.Mail, "mail", nil, "mail address to notify; can be repeated")
	f.StringVar(&t.SMTP, "smtp", notify.DefaultSMTP, "mail server as HOST:PORT; TLS on port 465, elsewhere STARTTLS if offered")
	f.StringVar(&t.MailFrom, "mail-from", "", "sender address (default: --smtp-user if that is an address, or holdfast@ this machine)")
	f.StringVar(&t.SMTPUser, "smtp-user", "", "user name for the mail server; needs --smtp-password-file")
	f.StringVar(&t.PasswordFile, "smtp-password-file", "", "file with the password for the mail server")
}

func checkRouteFlags(t notify.Config) error {
	if err := t.Check(); err != nil {
		return exit.Usagef("--%w", err)
	}
	return nil
}

// configFile is the value of --config for a command that reads only the [notify] table.
type configFile string

func (f *configFile) add(c *cobra.Command) {
	c.Flags().StringVar((*string)(f), "config", "", "file with the [notify] table (default: $"+EnvConfig+", or "+jobs.FileName+" in holdfast's home folder)")
}

// named returns the file that the flag or the environment names; empty for the default.
func (f configFile) named() string { return cli.Absolute(cmp.Or(string(f), os.Getenv(EnvConfig))) }

// args gives the file again, for a timer.
func (f configFile) args() []string {
	if f.named() == "" {
		return nil
	}
	return []string{"--config", f.named()}
}

// setup returns the table. A file that cannot be used is a warning: the last readable table applies.
func (f configFile) setup(a *cli.App) jobs.Setup {
	h, err := cli.Home()
	if err != nil {
		return jobs.Setup{} // the command fails for that
	}
	s, err := jobs.OpenBook(cli.Absolute(h.Dir)).Shared(cmp.Or(f.named(), cli.Absolute(filepath.Join(h.Dir, jobs.FileName))))
	if err != nil && (f.named() != "" || !errors.Is(err, os.ErrNotExist)) {
		a.Warn("cannot read [notify]: %v", err)
	}
	return s
}

// ShellFor runs the commands of a file's [notify] tables; without a file, in the current folder.
func ShellFor(file string) notify.Shell {
	return func(ctx context.Context, command string) *exec.Cmd {
		c := shell.Command(ctx, command)
		if h, err := cli.Home(); file != "" && err == nil {
			c.Dir = jobs.AlarmDir(file, h.Dir)
		}
		return c
	}
}

// RoutesOf returns the command, webhook and mailboxes of a table.
func RoutesOf(s jobs.Setup) []notify.Route { return s.Notify.Config().Routes(ShellFor(s.File)) }

// AddRoutes appends the routes that are not in the list yet.
func AddRoutes(list, more []notify.Route) []notify.Route {
	for _, r := range more {
		if !slices.ContainsFunc(list, func(have notify.Route) bool { return have.Name == r.Name }) {
			list = append(list, r)
		}
	}
	return list
}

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

// EventMessage is sent on a route by watch, run and the commands that test routes, for the kinds blind,
// blind_recovered, test and job_test.
type EventMessage struct {
	ID      string   `json:"id"`
	Kind    string   `json:"kind"`
	Who     string   `json:"who"`
	Open    bool     `json:"open"`
	Message string   `json:"message"`
	Time    cli.Time `json:"time,omitzero"`
	Job     string   `json:"job,omitempty"`
	Origin
}

func (EventMessage) MessageType() string { return "news" }

func (m EventMessage) wrapped() notify.Message { return m.Wrap(m.Kind, m.Open, m.Message, m) }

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
	return m.wrapped()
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
			a.Warn("the test message FAILED: %v", err)
			a.Warn("the timer is installed, but no alarm arrives by %s; fix that, then: %s", r.Label, again)
		}
	}
}

// testRoutes returns the routes of the flags, or else those of [notify].
func (f WatchFlags) testRoutes(a *cli.App) []notify.Route {
	if f.Tell.HasRoute() {
		return f.Tell.Routes(ShellFor(""))
	}
	return RoutesOf(f.config.setup(a))
}

func watchTest(a *cli.App) *cobra.Command {
	var f WatchFlags
	c := &cobra.Command{
		Use: "test", Short: "send a test message on each route", Args: cli.Exactly(0),
		Long: "Sends a test message on the routes that the flags name, or else on those of [notify] in\n" +
			"holdfast.toml. It asks no node. Exits with 1 unless every route accepts the message.",
		Example: "  holdfast watch test --mail anna@example.org --smtp mail.example.org:587",
		RunE: func(c *cobra.Command, _ []string) error {
			if err := checkRouteFlags(f.Tell); err != nil {
				return err
			}
			routes, vault := f.testRoutes(a), ""
			if len(routes) == 0 {
				return exit.Usagef("there is no route to test; give --mail, --webhook or --exec, or write a [notify] table in %s", jobs.FileName)
			}
			if id, err := access.VaultID(a); err == nil {
				vault = id.String()
			}
			if err := SendTest(c.Context(), a, routes, TestMessage(vault, "")); err != nil {
				return exit.WithHint(err, exit.Failed, "fix the cause and run the same command again")
			}
			return nil
		},
	}
	f.add(c)
	return c
}

// RouteFlags gives another command the route flags of watch.
func RouteFlags(c *cobra.Command, t *notify.Config) { routeFlags(c, t) }
