package root

import (
	"bytes"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
)

// forget --host "$HOST" with a variable that is not set does not mean every host: what chooses or
// limits is refused by its name when it is empty, also beside one that is not.
func TestEmptyFlagsAreRefused(t *testing.T) {
	for _, line := range [][]string{
		{"forget", "--keep-last", "1", "--host", ""},
		{"forget", "--keep-last", "1", "--host", "web", "--device="},
		{"forget", "--keep-last", "1", "--keep-tag", " "},
		{"forget", "--keep-last", "1", "--keep-within", ""},
		{"snapshots", "--tag", ","},
		{"snapshots", "--tag", ""},
		{"ls", "latest", "--compat", "restic", "--tag", ","},
		{"forget", "--allow-empty-tag", "--keep-tag", ""},
		{"forget", "--compat", "restic", "--prune", "-l", "1", "--tag", ""},
		{"forget", "--compat", "restic", "--prune", "-l", "1", "--keep-tag", ""},
		{"tag", "--compat", "restic", "--add", "scratch", "--tag", ""},
		{"rewrite", "--compat", "restic", "--exclude", "x", "--tag", ""},
		{"restore", "latest", "--target", "x", "--path", ""},
		{"check", "--read-data-subset", ""},
		{"verify-receipt", "FILE", "--vault", ""},
		{"vault", "create", "shop", "--guardian", "anna.pub", "--guardian", ""},
		{"vault", "change", "--remove-member", ""},
		{"vault", "device", "add", "FILE", "--quota", ""},
		{"node", "allow", "VAULT", "--until", ""},
		{"node", "drain", "--verify", ""},
		{"watch", "--mail", ""},
	} {
		t.Setenv(cli.EnvHome, t.TempDir())
		var errs bytes.Buffer
		code := Execute(t.Context(), line, &cli.App{In: strings.NewReader(""), Out: &errs, Err: &errs})
		i := len(line) - 1
		if line[i][:min(2, len(line[i]))] != "--" {
			i--
		}
		flag, _, _ := strings.Cut(line[i], "=")
		if text := errs.String(); code != exit.Usage.Code || !strings.Contains(text, flag) || !strings.Contains(text, "empty") {
			t.Errorf("%q ends with %d: %s", line, code, text)
		}
	}
}

// A path that is given and empty is neither the current folder nor all of a snapshot.
func TestEmptyPathsAreRefused(t *testing.T) {
	for _, line := range [][]string{
		{"backup", "/etc", ""},
		{"restore", "latest:", "--target", "x", "--delete"},
		{"dump", "latest: "},
	} {
		t.Setenv(cli.EnvHome, t.TempDir())
		var errs bytes.Buffer
		if code := Execute(t.Context(), line, &cli.App{Out: &errs, Err: &errs}); code != exit.Usage.Code {
			t.Errorf("%q ends with %d: %s", line, code, errs.String())
		}
	}
}

// Every flag that takes a text is either refused when it is empty, or an empty one is harmless: it
// names, describes or finds something, and means the default.
func TestWhichFlagsMayBeEmpty(t *testing.T) {
	harmless := strings.Fields("admin announce bootstrap capacity dir invite key kit listen log-level mail-from metrics-textfile name network node-data operator output " +
		"overwrite phrase-file phrase-out reason repair-rate request router share size smtp smtp-password-file smtp-user target without zone")
	harmless = append(harmless, "key-hint", "group-by", "config", "line-size", "host-name", "schedule")
	foreign := map[string]foreignFlags{} // their values are not used
	for _, g := range allForeignFlags() {
		g.define(new(pflag.FlagSet), foreign)
	}
	harmless = append(harmless, "set", "keep")      // tag and config change check them
	harmless = append(harmless, "metrics-listen")   // no second listener
	harmless = append(harmless, "current-operator") // no history is chosen
	var walk func(c *cobra.Command)
	walk = func(c *cobra.Command) {
		for _, sub := range c.Commands() {
			walk(sub)
		}
		c.Flags().VisitAll(func(f *pflag.Flag) {
			if _, unused := foreign[f.Name]; unused && f.Hidden {
				return
			}
			_, refused := f.Value.(cli.NotEmpty)
			switch f.Value.(type) {
			case notEmptyHost, notEmptyTag:
				refused = f.Value.Set("") != nil
			}
			_, isAmount := f.Value.(cli.Amount)
			isText := isAmount || strings.HasPrefix(f.Value.Type(), "string")
			isExempt := refused || cli.Clears(f) || c.Name() == "backup"
			if isExempt || !isText {
				return
			}
			if !strings.Contains(" "+strings.Join(harmless, " ")+" ", " "+f.Name+" ") {
				t.Errorf("%s --%s: what does an empty one mean?", c.CommandPath(), f.Name)
			}
		})
	}
	walk(newRoot(&cli.App{}))
}
