package root

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"holdfast/cmd/holdfast/cli"
)

// TestHintsNameRealCommands reads every text of the program but its help. A command that one names must
// exist. If it is given with an argument or a flag, the line must be one that the command accepts.
func TestHintsNameRealCommands(t *testing.T) {
	root, named := newRoot(&cli.App{}), 0
	err := filepath.WalkDir("../../..", func(path string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") || strings.Contains(path, "ledgertest") {
			return err
		}
		for at, text := range textsOf(t, path) {
			for _, c := range cli.CommandsIn(root, text) {
				named++
				if err := whyNotRunnable(c); err != nil {
					t.Errorf("%s: %q: %v", at, text[c.Start:c.End]+" "+c.Next, err)
				}
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	if named < 300 {
		t.Errorf("only %d commands were found", named)
	}
}

func TestWrongHintsAreFound(t *testing.T) {
	root := newRoot(&cli.App{})
	for text, runnable := range map[string]bool{
		"holdfast status shows it":                                true,
		"holdfast vault change --renew --phrase-file KIT gives":   true,
		"holdfast vault device revoke office --phrase-file KIT.":  true,
		"holdfast snapshot lists them":                            false,
		"holdfast vault device remove X":                          false,
		"holdfast vault change --renew gives":                     false,
		"holdfast check --read-all":                               false,
		"holdfast find NAME --min-size":                           false,
		"holdfast release veto --phrase-file KIT":                 false,
		"holdfast vault device add FILE --phrase-file KIT, again": false,
	} {
		if err := whyNotRunnable(cli.CommandsIn(root, text)[0]); (err == nil) != runnable {
			t.Errorf("%s: %v", text, err)
		}
	}
}

var formatVerb = regexp.MustCompile(`%[-+#.0-9]*[a-z]`)

// textsOf returns the strings of a file by position, with sums joined and VALUE for what is computed.
func textsOf(t *testing.T, path string) map[string]string {
	files, texts := token.NewFileSet(), map[string]string{}
	file, err := parser.ParseFile(files, path, nil, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	ast.Inspect(file, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.KeyValueExpr:
			key, ok := n.Key.(*ast.Ident)
			return !ok || !slices.Contains([]string{"Use", "Short", "Long", "Example"}, key.Name)
		case *ast.CompositeLit, *ast.CallExpr:
			if line := typedCommand(n.(ast.Expr)); line != "" {
				texts[files.Position(n.Pos()).String()] = line
				return false
			}
		case *ast.BinaryExpr, *ast.BasicLit:
			text := joined(n.(ast.Expr))
			if strings.Contains(text, "\x00") { // the label of a hash
				return false
			}
			if strings.Contains(text, "holdfast ") {
				texts[files.Position(n.Pos()).String()] = formatVerb.ReplaceAllString(text, "VALUE")
				return false
			}
		}
		return true
	})
	return texts
}

// typedCommand returns the line of an expression that makes a remedy.Command; empty for any other.
func typedCommand(e ast.Expr) string {
	words := func(args []ast.Expr) (line string) {
		for _, arg := range args {
			line += " " + joined(arg)
		}
		return line
	}
	switch e := e.(type) {
	case *ast.CompositeLit:
		if e.Type != nil && types.ExprString(e.Type) == "remedy.Command" {
			return "holdfast" + words(e.Elts)
		}
	case *ast.CallExpr:
		if strings.HasSuffix(types.ExprString(e.Fun), "ChangeVault") {
			return "holdfast vault change --phrase-file KIT" + words(e.Args)
		}
		method, isMethod := e.Fun.(*ast.SelectorExpr)
		if !isMethod || method.Sel.Name != "With" || typedCommand(method.X) == "" {
			return ""
		}
		if e.Ellipsis.IsValid() {
			return typedCommand(method.X)
		}
		return typedCommand(method.X) + words(e.Args)
	}
	return ""
}

func joined(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.BinaryExpr:
		return joined(e.X) + joined(e.Y)
	case *ast.BasicLit:
		if text, err := strconv.Unquote(e.Value); err == nil {
			return text
		}
	}
	return "VALUE"
}

// proseWords is what follows the program's name in a text that names no command.
var proseWords = regexp.MustCompile(`^(|VALUE.*|{{.*|20[0-9-]+|--help|help|v1|and|bucket1|can|cannot|chooses|does|from|has|in|is|job|jobs|keeps|keys|manual|off-site|on|or|process|recovery|request|share|tags|that|to|uses|which|vault (can|for)|vote|` +
	`1\.[0-9]+|of|access|bench|command|derived|encrypts|first|gateway's|invitation|library|mail|maintainers|relay|runs|server|signature|speaks|storage)$`)

func whyNotRunnable(c cli.NamedCommand) error {
	switch {
	case slices.Contains(c.Args, "--help"):
		return nil
	case !c.Cmd.HasParent():
		if first := slices.Concat(c.Args, []string{c.Next})[0]; !proseWords.MatchString(first) {
			return fmt.Errorf("%s is no command; if it is prose, add it to this test", first)
		}
		return nil
	case c.Cmd.HasSubCommands() && !cli.IsUnder(c.Cmd, "watch", "drill", "recover"):
		if c.Next != "" && !proseWords.MatchString(cli.VerbPath(c.Cmd)+" "+c.Next) {
			return fmt.Errorf("%s has no command %s", cli.VerbPath(c.Cmd), c.Next)
		}
		return nil
	case len(c.Args) == 0: // the command is only named
		return nil
	}
	return whyRefused(c.Cmd, c.Args)
}

// anyValue takes a placeholder for a flag of any type.
type anyValue struct{}

func (anyValue) String() string { return "" }

func (anyValue) Set(string) error { return nil }

func (anyValue) Type() string { return "any" }

var (
	optionalInUse = regexp.MustCompile(`\[[^]]*\]|\([^)]*\)`)
	flagInUse     = regexp.MustCompile(`--([a-z-]+)`)
)

func whyRefused(c *cobra.Command, args []string) error {
	flags := pflag.NewFlagSet("", pflag.ContinueOnError)
	declare := func(f *pflag.Flag) { flags.VarPF(anyValue{}, f.Name, f.Shorthand, "").NoOptDefVal = f.NoOptDefVal }
	c.LocalFlags().VisitAll(declare)
	c.InheritedFlags().VisitAll(declare)
	if err := flags.Parse(args); err != nil {
		return err
	}
	mark := func(changed bool) { flags.Visit(func(f *pflag.Flag) { c.Flag(f.Name).Changed = changed }) }
	mark(true) // a flag can make an argument optional
	defer mark(false)
	if err := c.ValidateArgs(flags.Args()); err != nil {
		return err
	}
	usage := optionalInUse.ReplaceAllString(c.Use, "")
	if strings.Contains(usage, " | ") {
		return nil
	}
	for _, m := range flagInUse.FindAllStringSubmatch(usage, -1) {
		if m[1] != "dir" && !flags.Changed(m[1]) { // hintFlags adds the folder
			return fmt.Errorf("%s is needed", m[0])
		}
	}
	return nil
}

func TestHintsGetTheFlagsOfTheirRun(t *testing.T) {
	shop := cli.VaultReach{Name: "shop", ID: "bafy1"}
	for _, c := range []struct {
		typed      string
		reach      cli.VaultReach
		hint, want string
	}{
		{"backup", cli.VaultReach{}, "next: holdfast status", "next: holdfast status"},
		{"backup", shop, "holdfast status shows it; then holdfast check --read-data.", "holdfast status --vault shop shows it; then holdfast check --read-data --vault shop."},
		{"backup", shop, "holdfast tag --vault archive 1a2b --add TAG", "holdfast tag --vault archive 1a2b --add TAG"},
		{"backup", shop, "holdfast vault create NAME --bootstrap ADDR", "holdfast vault create NAME --bootstrap ADDR"},
		{"backup", shop, "holdfast offsite keep --new-line", "holdfast offsite keep --new-line"},
		{"backup", shop, "holdfast guardian veto 1a2b --key FILE", "holdfast guardian veto 1a2b --key FILE --vault bafy1"},
		{"backup", shop, "another holdfast process reads /srv/holdfast status", "another holdfast process reads /srv/holdfast status"},
		{"status", cli.VaultReach{Phrase: "KIT"}, "holdfast release show 1a2b, holdfast release veto 1a2b", "holdfast release show 1a2b, holdfast release veto 1a2b --phrase-file KIT"},
		{"release list", cli.VaultReach{Phrase: "my kit", Deviceless: true}, "holdfast release show REQUEST", "holdfast release show REQUEST --phrase-file 'my kit'"},
		{"node status --dir /srv/n", cli.VaultReach{}, "run holdfast node doctor, or holdfast operator certify --key FILE --dir DIR; done", "run holdfast node doctor --dir /srv/n, or holdfast operator certify --key FILE --dir /srv/n; done"},
		{"node status", cli.VaultReach{}, "holdfast node doctor --dir DIR, or holdfast operator certify --key FILE --dir DIR", "holdfast node doctor, or holdfast operator certify --key FILE"},
		{"node request --dir /srv/n", cli.VaultReach{}, "holdfast operator certify n.req --key FILE --out n.cert", "holdfast operator certify n.req --key FILE --out n.cert"},
		{"doctor", cli.VaultReach{Unguarded: true}, "holdfast forget SNAP --apply removes it", "holdfast forget SNAP --apply --phrase-file KIT removes it"},
		{"doctor", cli.VaultReach{}, "holdfast forget SNAP --apply", "holdfast forget SNAP --apply"},
		{
			"guardian requests", cli.VaultReach{Name: "bafy1", ID: "bafy1", Bootstrap: "ADDR", Visitor: true},
			"holdfast guardian confirm; tell the owner to run holdfast vault move, or holdfast status",
			"holdfast guardian confirm --vault bafy1 --bootstrap ADDR; tell the owner to run holdfast vault move, or holdfast status",
		},
		{"testnet status --dir net", cli.VaultReach{}, "holdfast node doctor", "holdfast node doctor"},
		{"run --config j.toml", shop, "then: holdfast run nightly", "then: holdfast run --config j.toml nightly"},
	} {
		running, flags, err := newRoot(&cli.App{}).Find(strings.Fields(c.typed))
		if err == nil {
			err = running.ParseFlags(flags)
		}
		if err != nil {
			t.Fatal(err)
		}
		if got := (&cli.HintFlags{Running: running, Reach: c.reach}).Complete(c.hint); got != c.want {
			t.Errorf("%s:\n got %s\nwant %s", c.typed, got, c.want)
		}
	}
}
