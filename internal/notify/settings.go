package notify

import (
	"slices"
	"strings"
)

// Form is the kind of value that a setting takes.
type Form int

// The forms of values.
const (
	FormText      Form = iota
	FormCommand        // for a shell
	FormURL            // it may hold a secret
	FormFile           // a path
	FormAddresses      // of mailboxes
)

// Setting declares one key of a [notify] table. A job's key, the flag of the same name, and what travels with a vault
// all follow from it.
type Setting struct {
	Key     string
	Form    Form
	Route   string // the key of the route that it belongs to; empty for a monitor's URL, which has no flag
	Usage   string // of its flag
	Default string

	// Text is the setting's place in the table that Settings was called on. It is nil for the list Config.Mail.
	Text *string
}

// Settings lists the keys that holdfast.toml and node.toml share, in the order in which they are shown.
func (c *Config) Settings() []Setting {
	return []Setting{
		{"exec", FormCommand, "exec", "shell command to run for each event", "", &c.Exec},
		{"webhook", FormURL, "webhook", "URL of a chat service's webhook, or any other to which each event is sent as JSON", "", &c.Webhook},
		{"webhook-secret-file", FormFile, "webhook", "file with the signing secret of a DingTalk or Feishu robot", "", &c.SecretFile},
		{"mail", FormAddresses, "mail", "mail address to notify; can be repeated", "", nil},
		{"mail-from", FormText, "mail", "sender address (default: --smtp-user if that is an address, or holdfast@ this machine)", "", &c.MailFrom},
		{"smtp", FormText, "mail", "mail server as HOST:PORT; TLS on port 465, elsewhere STARTTLS if offered", DefaultSMTP, &c.SMTP},
		{"smtp-user", FormText, "mail", "user name for the mail server; needs --smtp-password-file", "", &c.SMTPUser},
		{"smtp-password-file", FormFile, "mail", "file with the password for the mail server", "", &c.PasswordFile},
		{"ping-start", FormURL, "", "", "", &c.PingStart},
		{"ping-success", FormURL, "", "", "", &c.PingSuccess},
		{"ping-failure", FormURL, "", "", "", &c.PingFailure},
	}
}

// Values returns a setting's values; none if it is not set.
func (c *Config) Values(s Setting) []string {
	if s.Text == nil {
		return c.Mail
	}
	if *s.Text == "" {
		return nil
	}
	return []string{*s.Text}
}

// Set gives a setting of this table its values. None clears it.
func (c *Config) Set(s Setting, values []string) {
	if s.Text != nil {
		*s.Text = strings.Join(values, ",")
		return
	}
	c.Mail = slices.DeleteFunc(slices.Clone(values), func(to string) bool { return strings.TrimSpace(to) == "" })
}

// Details returns the settings that only serve one route, without the route's own.
func (c *Config) Details(route string) []Setting {
	return slices.DeleteFunc(c.Settings(), func(s Setting) bool { return s.Route != route || s.Key == route })
}

// DetailsOf returns the keys of the Details of some routes.
func DetailsOf(routes ...string) (keys []string) {
	for _, route := range routes {
		for _, s := range new(Config).Details(route) {
			keys = append(keys, s.Key)
		}
	}
	return keys
}

// Files returns the paths that the table names.
func (c Config) Files() (paths []string) {
	for _, s := range c.Settings() {
		if s.Form == FormFile {
			paths = append(paths, c.Values(s)...)
		}
	}
	return paths
}

// WithoutUnused returns the table without the details of routes that it does not have.
func (c Config) WithoutUnused() Config {
	for _, route := range c.Settings() {
		if route.Key != route.Route || len(c.Values(route)) > 0 {
			continue
		}
		for _, s := range c.Details(route.Key) {
			c.Set(s, nil)
		}
	}
	return c
}
