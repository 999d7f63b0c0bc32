package cli

import (
	"errors"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"holdfast/internal/lazy"
)

// StrictValues has a command, and those below it, refuse empty choices and read counts as decimal.
func StrictValues(c *cobra.Command) {
	refuseEmpty(c)
	decimalCounts(c)
}

// neverEmpty are the flags that choose or limit something. An empty value, as of a variable that
// is not set in a script, would choose everything, or leave the limit out.
var neverEmpty = []string{
	"revoke", "device", "host", "path", "tag", "include", "exclude", "lose", "only", "rename",
	"add", "remove", "add-path", "remove-path", "keep-tag", "keep-within", "read-data-subset", "checkpoint", "verify", "vault",
	"scratch", "replace", "add-member", "remove-member", "remove-operator", "admit", "guardian", "add-guardian", "replace-guardian", "words", "operators", "code",
	"retention", "cooling-off", "trash", "expiry-after", "strict-holds", "rights", "quota", "expires", "until", "for", "grant", "out",
	"since", "by", "state", "store", "from", "snapshot", "bucket", "version", "versions", "copy-to", "sort", "mode", "archive",
	"iinclude", "iexclude", "include-file", "iinclude-file", "exclude-file", "iexclude-file", "password-file", "password-command",
	"exec", "webhook", "webhook-secret-file", "mail", "page", "language", "fingerprint",
	"first", "report", "at", "pointer", "dns", "address", "to", "scheduler", "max-unused", "accept", "decline", "offer",
	"database", "log-key-file", "log-ping",
	"allow", "id", "secret-file", "keys", "cache-size", "tls-cert", "tls-key", "domain", "external-url", "endpoint", "access-log", "older-than",
	"object-size", "ignore-file", "add-exclude", "remove-exclude", "without-dump",
	"offsite", "offsite-key-file", "from-offsite", "key-file", "as-of", "call-at", "resume", "accept-smaller", "put-back", "use-snapshot",
	"gateway", "ipfs-gateway", "ipfs-listen", "ipfs-external-url", "digest", "leave", "skip", "buckets-at", "notice", "prefixes",
	"call", "drop-after", "seed", "branch", "other-branch", "volume", "remote-program", "down-to", "saved-keys",
}

// refuseEmpty has a command, and those below it, refuse empty values of such flags. In a backup
// --tag and --host choose nothing: they name what is stored. --vault for all commands is not
// needed with one vault on this machine, and may be empty then.
func refuseEmpty(c *cobra.Command) {
	for _, sub := range c.Commands() {
		refuseEmpty(sub)
	}
	c.Flags().VisitAll(func(f *pflag.Flag) {
		if !slices.Contains(neverEmpty, f.Name) || c.Name() == "backup" || Clears(f) {
			return
		}
		f.Value = NotEmpty{Value: f.Value}
		if f.DefValue == "[]" {
			f.DefValue = "" // or help shows it
		}
	})
}

const clearsAnnotation = "clears"

// LetClear says that an empty value of some flags removes a setting.
func LetClear(fl *pflag.FlagSet, names ...string) {
	for _, name := range names {
		fl.Lookup(name).Annotations = map[string][]string{clearsAnnotation: nil}
	}
}

// Clears reports whether an empty value of a flag removes a setting.
func Clears(f *pflag.Flag) bool {
	_, ok := f.Annotations[clearsAnnotation]
	return ok
}

// NotEmpty is the value of a flag that is not empty when it is given.
type NotEmpty struct{ pflag.Value }

// Set reads what was typed.
func (f NotEmpty) Set(text string) error {
	return UnlessEmpty(f.Value.Set)(text)
}

// UnlessEmpty returns set for a value that must not be empty.
func UnlessEmpty(set func(text string) error) func(text string) error {
	return func(text string) error {
		if strings.Trim(text, ", \t") == "" {
			return ErrEmptyValue
		}
		return set(text)
	}
}

// decimalCounts has a command, and those below it, read 012 as twelve. The flag library would read
// it as octal, and --keep-monthly 012 would keep ten snapshots.
func decimalCounts(c *cobra.Command) {
	for _, sub := range c.Commands() {
		decimalCounts(sub)
	}
	c.Flags().VisitAll(readAsDecimal)
}

func readAsDecimal(f *pflag.Flag) {
	if slices.Contains([]string{"int", "int64", "uint64"}, f.Value.Type()) {
		f.Value = Decimal{f.Value}
	}
}

// Decimal is the value of an integer flag that ignores leading zeros.
type Decimal struct{ pflag.Value }

var leadingZeros = lazy.Regexp(`^([+-]?)0+([0-9])`)

// Set reads what was typed.
func (f Decimal) Set(text string) error {
	err := f.Value.Set(leadingZeros().ReplaceAllString(text, "$1$2"))
	switch {
	case err == nil:
		return nil
	case errors.Is(err, strconv.ErrRange):
		return errors.New("the number is too large")
	}
	return errors.New("give a whole number, such as 7")
}
