package notify

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net/mail"
	"path/filepath"
	"slices"
	"strings"

	"holdfast/internal/typed"
)

// DefaultSMTP is the mail server if none is named.
const DefaultSMTP = "localhost:25"

// secretLimit is the largest file with a password or a signing secret.
const secretLimit = 64 << 10

// Config is a [notify] table. A new key also needs its row in Settings.
// The comments of the fields are the table in docs/reference/configuration.md.
type Config struct {
	// A shell command that is run for each message; see docs/guides/alarms.md.
	Exec string `toml:"exec,omitempty"`
	// The URL of a chat service, or any other that takes JSON by POST; see docs/guides/alarms.md.
	Webhook string `toml:"webhook,omitempty"`
	// The file with the signing secret of a DingTalk or Feishu robot.
	SecretFile string `toml:"webhook-secret-file,omitempty"`
	// Addresses to write to.
	Mail []string `toml:"mail,omitempty"`
	// The sender's address. Default: `smtp-user` if that is an address, or else `holdfast@` and the machine's name.
	MailFrom string `toml:"mail-from,omitempty"`
	// The mail server, as `HOST:PORT`. Port 465 and `smtps://HOST:PORT` begin with TLS; others use STARTTLS if it is
	// offered. Default: [DefaultSMTP].
	SMTP string `toml:"smtp,omitempty"`
	// The login, by PLAIN or LOGIN. It needs `smtp-password-file`.
	SMTPUser string `toml:"smtp-user,omitempty"`
	// The file with the password. A password goes to another machine only over TLS, with a valid certificate.
	PasswordFile string `toml:"smtp-password-file,omitempty"`
	// A monitor's URL for the start of a run. Only in a job or in `node.toml`.
	PingStart string `toml:"ping-start,omitempty"`
	// A monitor's URL for a success. Only in a job or in `node.toml`.
	PingSuccess string `toml:"ping-success,omitempty"`
	// A monitor's URL for a failure. Only in a job or in `node.toml`.
	PingFailure string `toml:"ping-failure,omitempty"`

	// Whether a node writes to the guardians of its vaults through this mail server; see
	// docs/guides/alarms.md#mail-to-guardians. It needs `mail`. Only in `node.toml`.
	MailGuardians bool `toml:"mail-guardians,omitempty"`
}

// UnmarshalTOML implements toml.Unmarshaler. As in holdfast.toml, keys may have underscores for dashes,
// and one mail address needs no brackets. Its errors never quote a value.
func (c *Config) UnmarshalTOML(v any) error {
	table, ok := v.(map[string]any)
	if !ok {
		return errors.New("notify must be a table: write [notify], and its keys below it")
	}
	settings := c.Settings()
	seen := map[string]bool{}
	for _, written := range slices.Sorted(maps.Keys(table)) {
		key := strings.ReplaceAll(written, "_", "-")
		at := slices.IndexFunc(settings, func(s Setting) bool { return s.Key == key })
		switch {
		case seen[key]:
			return fmt.Errorf("notify.%s is given twice", key)
		case key == "mail":
			c.Mail, ok = addresses(table[written])
		case key == "mail-guardians":
			if c.MailGuardians, ok = table[written].(bool); !ok {
				return fmt.Errorf("notify.%s: write true or false, without quotes", written)
			}
		case at < 0:
			return fmt.Errorf("unknown key %q", "notify."+written)
		default:
			s := settings[at]
			*s.Text, ok = table[written].(string)
			if s.Form != FormCommand && s.Form != FormFile {
				*s.Text = typed.Trim(*s.Text)
			}
		}
		if seen[key] = true; !ok {
			return fmt.Errorf("notify.%s: write a text in quotes", written)
		}
	}
	return nil
}

func addresses(value any) (all []string, ok bool) {
	items, many := value.([]any)
	if !many {
		items = []any{value}
	}
	for _, item := range items {
		to, ok := item.(string)
		if !ok {
			return nil, false
		}
		if to = typed.Trim(to); to != "" {
			all = append(all, to)
		}
	}
	return all, true
}

// Check refuses values of the wrong form. Its errors begin with the key.
func (c Config) Check() error {
	for _, s := range c.Settings() {
		if s.Form != FormURL || *s.Text == "" {
			continue
		}
		if err := CheckURL(*s.Text); err != nil {
			return fmt.Errorf("%s: %w", s.Key, err)
		}
	}
	for _, to := range c.Mail {
		if _, err := mail.ParseAddress(to); err != nil {
			return fmt.Errorf("mail: %q is not an address: %w", to, err)
		}
	}
	if _, err := mail.ParseAddress(c.MailFrom); err != nil && c.MailFrom != "" && len(c.Mail) > 0 {
		return fmt.Errorf("mail-from: %q is not an address: %w", c.MailFrom, err)
	}
	if _, err := parseServer(cmp.Or(c.SMTP, DefaultSMTP)); err != nil {
		return err
	}
	if c.MailGuardians && len(c.Mail) == 0 {
		return errors.New("mail-guardians needs a mail route: set mail to your own address")
	}
	if (c.SMTPUser == "") != (c.PasswordFile == "") {
		return errors.New("smtp-user and smtp-password-file must be given together")
	}
	return nil
}

// CheckFiles reports a file with a secret that cannot be read.
func (c Config) CheckFiles() (unread error) {
	for _, path := range c.Files() {
		_, err := readSecret(path)
		unread = errors.Join(unread, err)
	}
	return unread
}

// In returns the table with its relative files in a folder.
func (c Config) In(dir string) Config {
	for _, s := range c.Settings() {
		isFile := s.Form == FormFile && *s.Text != ""
		if isFile && !filepath.IsAbs(*s.Text) {
			*s.Text = filepath.Join(dir, *s.Text)
		}
	}
	return c
}

// HasRoute reports whether the table names a command, a webhook or a mailbox.
func (c Config) HasRoute() bool { return c.Exec != "" || c.Webhook != "" || len(c.Mail) > 0 }

// readSecret returns nothing for an empty path.
func readSecret(path string) (string, error) {
	if path == "" {
		return "", nil
	}
	p, err := typed.ReadFile(path, secretLimit)
	if err != nil {
		return "", err
	}
	secret, err := typed.Secret(p, "SMTP_PASSWORD", "SMTP_PASS", "MAIL_PASSWORD", "WEBHOOK_SECRET")
	if err != nil {
		err = fmt.Errorf("%s: %w", path, err)
	}
	return secret, err
}
