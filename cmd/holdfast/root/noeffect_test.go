package root

import (
	"bytes"
	"encoding/json"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"holdfast/cmd/holdfast/cli"
)

func runWithoutVault(t *testing.T, line string) (code int, out, errs string) {
	t.Setenv(cli.EnvHome, t.TempDir())
	t.Setenv(cli.EnvCache, t.TempDir())
	var o, e bytes.Buffer
	code = Execute(t.Context(), strings.Fields(line), &cli.App{In: strings.NewReader(""), Out: &o, Err: &e})
	return code, o.String(), e.String()
}

// The flag adds one warning on standard error, and changes nothing else.
func TestFlagWithoutEffectWarns(t *testing.T) {
	t.Chdir(t.TempDir())
	for line, flag := range map[string]string{
		"restore latest -t x -n --quiet": "--sparse",
		"backup --stdin-name dump":       "--exclude=*.tmp",
		"ls latest --ncdu":               "--human-readable", // two rules apply
		"node allow --dir absent":        "--quota=1GB",
		"stats --mode raw-data":          "--top=3",
		"tag --add a latest":             "--all",
		"watch --once":                   "--every=1h",
	} {
		code, out, _ := runWithoutVault(t, line)
		codeWith, outWith, errs := runWithoutVault(t, line+" "+flag)
		name, _, _ := strings.Cut(flag, "=")
		if code != codeWith || out != outWith {
			t.Errorf("%s: %s changes the exit code from %d to %d, or the output to %q", line, flag, code, codeWith, outWith)
		}
		if strings.Count(errs, "warning: "+name+" has no effect: ") != 1 {
			t.Errorf("%s %s: %s", line, flag, errs)
		}
	}
}

func TestFlagWithEffectIsSilent(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, line := range []string{
		"restore latest -t x --dry-run --verify",
		"restore latest -t x --dry-run=false --sparse",
		"restore latest -t x --dry-run --verify=false --verbose --retry-lock 1h",
		"forget --keep-last 1 --yes --quiet",
		"stats --mode overview --top 3",
		"tag --add a --all",
		"watch --once --exec true --smtp localhost:25", // as timers have it
	} {
		if _, _, errs := runWithoutVault(t, line); strings.Contains(errs, "no effect") {
			t.Errorf("%s: %s", line, errs)
		}
	}
}

// Setup gives the flags of routes to a lost machine's routes, and release 1.3.0 has copied all flags into its units.
func TestNoEffectSparesResumedRoutesAndUnits(t *testing.T) {
	for _, c := range []struct{ line, sparedBy string }{
		{"setup --yes --smtp-user anna --smtp-password-file secret", "--resume reviewed.toml"},
		{"setup --yes --webhook-secret-file secret", "--resume reviewed.toml"},
		{"setup --yes --smtp mail.test:587", "--exec true"},
		{"watch --once --exec true --smtp mail.test:587", "--wait-for-network 7m30s"},
		{"serve s3 --ipfs-max-depth=9", "--no-first-key"},
	} {
		if !hasIdleFlag(t, c.line) || hasIdleFlag(t, c.line+" "+c.sparedBy) {
			t.Errorf("%s must warn, but not with %s", c.line, c.sparedBy)
		}
	}
}

// hasIdleFlag reports whether a command line would warn. It does not run the command.
func hasIdleFlag(t *testing.T, line string) bool {
	t.Helper()
	c, args, err := newRoot(&cli.App{}).Find(strings.Fields(line))
	if err == nil {
		err = c.ParseFlags(args)
	}
	if err != nil {
		t.Fatalf("%s: %v", line, err)
	}
	return slices.ContainsFunc(noEffectRules()[cli.VerbPath(c)], func(r cli.NoEffect) bool { return len(r.Among(c.Flags())) > 0 })
}

func TestNoEffectIsJSONWithJSON(t *testing.T) {
	_, out, errs := runWithoutVault(t, "restore latest -t x --dry-run --sparse --json")
	if strings.Contains(out, "no effect") || !strings.Contains(errs, "--sparse has no effect") {
		t.Errorf("standard output: %s\nstandard error: %s", out, errs)
	}
	for line := range strings.Lines(out + errs) {
		if !json.Valid([]byte(line)) {
			t.Errorf("not JSON: %s", line)
		}
	}
}

func TestNoEffectRulesNameRealFlags(t *testing.T) {
	root := newRoot(&cli.App{})
	for path, rules := range noEffectRules() {
		c, _, err := root.Find(strings.Fields(path))
		if err != nil || cli.VerbPath(c) != path {
			t.Fatalf("%s is no command: %v", path, err)
		}
		for _, r := range rules {
			for term := range strings.FieldsSeq(r.Flags + " " + r.With + " " + r.Without) {
				if name, _, _ := strings.Cut(term, "="); term != cli.Arguments && c.Flag(name) == nil {
					t.Errorf("%s has no flag --%s", path, name)
				}
			}
		}
	}
}

// No command in a help text, a hint or a document has a flag without effect.
func TestShownCommandsHaveNoIdleFlag(t *testing.T) {
	root, rules, seen := newRoot(&cli.App{}), noEffectRules(), 0
	check := func(at, text string) {
		for _, c := range commandsIn(root, strings.ReplaceAll(text, "\\\n", " ")) {
			for _, r := range rules[cli.VerbPath(c.Cmd)] {
				seen++
				if idle := r.Among(parsedAsText(c)); len(idle) > 0 {
					t.Errorf("%s: %s %q: %q: %s", at, cli.VerbPath(c.Cmd), c.Args, idle, r.Why)
				}
			}
		}
	}
	eachCommand(root, func(c *cobra.Command) { check(c.CommandPath(), c.Long+"\n"+c.Example) })
	err := filepath.WalkDir("../../..", func(path string, _ fs.DirEntry, err error) error {
		switch {
		case err != nil || slices.ContainsFunc([]string{"_test.go", "CHANGELOG.md"}, func(end string) bool { return strings.HasSuffix(path, end) }):
		case strings.HasSuffix(path, ".go"):
			for at, text := range textsOf(t, path) {
				check(at, text)
			}
		case strings.HasSuffix(path, ".md"):
			page, err := os.ReadFile(path)
			check(path, string(page))
			return err
		}
		return err
	})
	if err != nil || seen < 300 {
		t.Errorf("rules were tried %d times: %v", seen, err)
	}
}

// parsedAsText reads the flags of a named command, as far as it can. Their values may be placeholders.
func parsedAsText(c namedCommand) *pflag.FlagSet {
	line := pflag.NewFlagSet("", pflag.ContinueOnError)
	line.SetOutput(io.Discard)
	declare := func(f *pflag.Flag) {
		line.StringP(f.Name, f.Shorthand, f.DefValue, "")
		line.Lookup(f.Name).NoOptDefVal = f.NoOptDefVal
	}
	c.Cmd.LocalFlags().VisitAll(declare)
	c.Cmd.InheritedFlags().VisitAll(declare)
	_ = line.Parse(c.Args) // other tests find a wrong command
	return line
}
