package thisnode

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/notify"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/system/atomicfile"
	"holdfast/internal/typed"
	"holdfast/node/nodeconfig"
)

// HintMail sets up a node's mail at any time.
func HintMail() remedy.Command {
	return remedy.Command{"node", "mail", "ADDRESS", "--smtp", "HOST:PORT"}
}

// passwordName is the node's own copy of the mail password, which the user of its service can read.
const passwordName = "smtp-password"

// Mail is how a node is to write to its operator, and to the guardians of its vaults.
type Mail struct {
	Address string // the operator's; empty for no mail
	server  notify.Config
}

// ServerFlags adds the flags that describe the mail server.
func (m *Mail) ServerFlags(f *pflag.FlagSet) {
	for _, s := range m.server.Details("mail") {
		usage := s.Usage + prose.Mark(s.Form == notify.FormFile, "; the node keeps a copy") + prose.Mark(s.Default != "", " (default: "+s.Default+")")
		f.StringVar(s.Text, s.Key, "", usage)
	}
}

// NamesServer reports whether one of the ServerFlags was given.
func (m *Mail) NamesServer() bool {
	return slices.ContainsFunc(m.server.Details("mail"), func(s notify.Setting) bool { return *s.Text != "" })
}

// Ask has a person give the address and the server. An empty address means no mail.
func (m *Mail) Ask(ctx context.Context, a *cli.App) (err error) {
	ask := func(question string, answer *string, wanted bool) {
		if err == nil && wanted && *answer == "" {
			*answer, err = a.AskLine(ctx, question)
		}
	}
	cli.Writef(a.Err, "The node can mail its alarms to you, and warn guardians when a deletion is requested.\n")
	ask("Your mail address, or Enter for no mail:", &m.Address, true)
	ask("The mail server as HOST:PORT, or Enter for "+notify.DefaultSMTP+":", &m.server.SMTP, m.Address != "")
	ask("Your user name there, or Enter for none:", &m.server.SMTPUser, m.Address != "" && m.server.SMTP != "")
	ask("A file with the password:", &m.server.PasswordFile, m.Address != "" && m.server.SMTPUser != "")
	return err
}

// Over returns a node's [notify] table with this mail. What is not given stays, but a login is never kept for another server.
func (m *Mail) Over(c notify.Config) notify.Config {
	if m.Address != "" {
		c.Mail = []string{typed.Plain(m.Address)}
	}
	if m.server.SMTP != "" && m.server.SMTP != c.SMTP {
		c.SMTP, c.SMTPUser, c.PasswordFile = m.server.SMTP, "", ""
	}
	given := m.server.In(cli.Absolute("."))
	for i, s := range given.Details("mail") {
		kept := c.Details("mail")[i].Text
		*kept = cmp.Or(*s.Text, *kept)
	}
	c.MailGuardians = true
	return c
}

// TryMail sends the operator a letter by a table whose files have absolute paths.
func TryMail(ctx context.Context, a *cli.App, c notify.Config) error {
	if err := errors.Join(c.Check(), c.CheckFiles()); err != nil {
		return exit.UsageError(err)
	}
	letter := notify.Letter{Subject: "holdfast: test message", Body: "Your node will send its alarms this way, and its letters to guardians.\n"}
	for _, to := range c.Mail {
		if err := c.SendLetter(ctx, to, letter); err != nil {
			return exit.WithHint(fmt.Errorf("the test mail failed, so nothing was changed: %w", err), exit.Config,
				"check --smtp, and give the login with --smtp-user and --smtp-password-file")
		}
	}
	a.Say("the mail server has accepted a test message for %s", strings.Join(c.Mail, ", "))
	return nil
}

// Save writes the mail into node.toml, and keeps the rest of that file.
func (m *Mail) Save(dir string) error {
	c, err := nodeconfig.ReadConfig(dir)
	if err != nil {
		return err
	}
	if c.Notify = m.Over(c.Notify); m.server.PasswordFile != "" {
		password, err := typed.ReadToCopy(m.server.PasswordFile, 64<<10)
		if err == nil {
			err = atomicfile.WriteOwned(filepath.Join(dir, passwordName), password, 0o600)
		}
		if err != nil {
			return err
		}
		c.Notify.PasswordFile = passwordName
	}
	return nodeconfig.WriteConfig(dir, c)
}
