package notify

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"time"

	"holdfast/internal/system/shell"
	"holdfast/internal/visible"
)

// Limit is how long a route may take for one message, including its retries.
const Limit = time.Minute

// Route is one destination. Routes fail apart: each is retried without the others.
type Route struct {
	// Name tells routes apart across runs: the records of what was delivered depend on its exact form.
	// It holds secrets, so only its hash may be stored.
	Name  string
	Label string // names the route to a person

	send func(context.Context, Message) error
}

// Send returns nil only if the destination has accepted the message. Its error holds no secret.
func (r Route) Send(ctx context.Context, m Message) error {
	ctx, cancel := context.WithTimeout(ctx, Limit)
	defer cancel()
	if err := r.send(ctx, m); err != nil {
		return fmt.Errorf("%s: %s", r.Label, cut(visible.Text(Redact(err.Error())), 600))
	}
	return nil
}

// Shell prepares a user's command, with the folder in which it runs.
type Shell func(ctx context.Context, command string) *exec.Cmd

// Routes returns the table's command, webhook and each of its mailboxes. A route paces its messages
// as its service asks, so keep it for all that are sent together.
func (c Config) Routes(shell Shell) (all []Route) {
	if c.Exec != "" {
		all = append(all, Route{c.Exec + "\n", "exec", func(ctx context.Context, m Message) error { return run(ctx, shell, c.Exec, m) }})
	}
	if c.Webhook != "" {
		all = append(all, webhookRoute(c.Webhook, c.SecretFile))
	}
	for _, to := range c.Mail {
		all = append(all, Route{"\n\n" + to, "mail to " + to, func(ctx context.Context, m Message) error { return c.sendMail(ctx, to, m.letter()) }})
	}
	return all
}

// TestRoutes returns the routes that can take a test message without reporting a success or a failure
// to a monitor. Untested are the ping URLs that have no such signal.
func (c Config) TestRoutes(shell Shell) (all []Route, untested []string) {
	all = c.Routes(shell)
	for _, address := range []string{c.PingStart, c.PingSuccess, c.PingFailure} {
		switch r, ok := logRoute(address); {
		case address == "":
		case !ok:
			untested = append(untested, Redact(address))
		case !slices.ContainsFunc(all, func(have Route) bool { return have.Name == r.Name }):
			all = append(all, r)
		}
	}
	return all, slices.Compact(untested)
}

// run starts a command. Foreign text is in its environment and its standard input, never in the command.
func run(ctx context.Context, prepare Shell, command string, m Message) error {
	if prepare == nil {
		return errors.New("this program runs no commands")
	}
	c := prepare(ctx, command)
	c.Stdin = bytes.NewReader(append(slices.Clip(m.JSON), '\n'))
	c.Env = os.Environ()
	for _, v := range [][2]string{
		{"KIND", m.Kind}, {"OPEN", strconv.FormatBool(m.Open)}, {"TEXT", m.Text}, {"VAULT", m.Vault}, {"MACHINE", m.Machine},
	} {
		c.Env = append(c.Env, "HOLDFAST_NEWS_"+v[0]+"="+shell.Data(visible.Text(v[1])))
	}
	return c.Run()
}

// AddRoutes appends the routes that are not in the list yet.
func AddRoutes(list, more []Route) []Route {
	for _, r := range more {
		if !slices.ContainsFunc(list, func(have Route) bool { return have.Name == r.Name }) {
			list = append(list, r)
		}
	}
	return list
}
