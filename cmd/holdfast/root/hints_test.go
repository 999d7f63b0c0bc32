package root

import (
	"bytes"
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/remedy"
	"holdfast/internal/system/shell"
	"holdfast/p2p/poll"
	"holdfast/vault/object"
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
			for _, c := range commandsIn(root, text) {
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
		if err := whyNotRunnable(commandsIn(root, text)[0]); (err == nil) != runnable {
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
		if !isMethod || !strings.HasPrefix(method.Sel.Name, "With") || typedCommand(method.X) == "" {
			return ""
		}
		if e.Ellipsis.IsValid() {
			return typedCommand(method.X)
		}
		if method.Sel.Name == "WithIf" {
			return typedCommand(method.X) + words(e.Args[1:])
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

func whyNotRunnable(c namedCommand) error {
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
	visitor := cli.VaultReach{Name: "bafy1", ID: "bafy1", Bootstrap: "ADDR", Visitor: true}
	for _, c := range []struct {
		typed      string
		reach      cli.VaultReach
		line, want string
	}{
		{"backup", cli.VaultReach{}, "status", "status"},
		{"backup", shop, "check --read-data", "check --read-data --vault shop"},
		{"backup", shop, "tag --vault archive 1a2b --add TAG", "tag --vault archive 1a2b --add TAG"},
		{"backup", shop, "vault create NAME --bootstrap ADDR", "vault create NAME --bootstrap ADDR"},
		{"backup", shop, "offsite keep --new-line", "offsite keep --new-line"},
		{"backup", shop, "guardian veto 1a2b --key FILE", "guardian veto 1a2b --key FILE --vault bafy1"},
		{"backup", shop, "backup -- -a", "backup --vault shop -- -a"},
		{"backup", shop, "find NAME --min-size", "find NAME --min-size"},
		{"backup", shop, "forget --help", "forget --help"},
		{"status", cli.VaultReach{Phrase: "KIT"}, "release show 1a2b", "release show 1a2b"},
		{"status", cli.VaultReach{Phrase: "KIT"}, "release veto 1a2b", "release veto 1a2b --phrase-file KIT"},
		{"release list", cli.VaultReach{Phrase: "my kit", Deviceless: true}, "release show REQUEST", "release show REQUEST --phrase-file " + shell.Quote("my kit")},
		{"node status --dir /srv/n", cli.VaultReach{}, "node doctor", "node doctor --dir /srv/n"},
		{"node status --dir /srv/n", cli.VaultReach{}, "node request --out n.req", "node request --dir /srv/n --out n.req"},
		{"node status --dir /srv/n", cli.VaultReach{}, "operator certify --key FILE --dir DIR", "operator certify --key FILE --dir /srv/n"},
		{"node status", cli.VaultReach{}, "operator certify --key FILE --dir DIR", "operator certify --key FILE"},
		{"node request --dir /srv/n", cli.VaultReach{}, "operator certify n.req --key FILE --out n.cert", "operator certify n.req --key FILE --out n.cert"},
		{"doctor", cli.VaultReach{Unguarded: true}, "forget SNAP --apply", "forget SNAP --apply --phrase-file KIT"},
		{"doctor", cli.VaultReach{}, "forget SNAP --apply", "forget SNAP --apply"},
		{"guardian requests", visitor, "guardian confirm", "guardian confirm --vault bafy1 --bootstrap ADDR"},
		{"guardian requests", visitor, "vault move", "vault move"},
		{"testnet status --dir net", cli.VaultReach{}, "node doctor", "node doctor"},
		{"run --config j.toml", shop, "run nightly", "run nightly --config j.toml"},
	} {
		running, flags, err := newRoot(&cli.App{}).Find(strings.Fields(c.typed))
		if err == nil {
			err = running.ParseFlags(flags)
		}
		if err != nil {
			t.Fatal(err)
		}
		hints := &cli.HintFlags{Running: running, Reach: c.reach}
		if got := hints.Complete(strings.Fields(c.line)).String(); got != "holdfast "+c.want {
			t.Errorf("%s:\n got %s\nwant %s", c.typed, got, c.want)
		}
	}
}

func TestUsersTextIsNeverRewritten(t *testing.T) {
	var said bytes.Buffer
	a := &cli.App{Out: &said, Err: &said}
	a.Hints = &cli.HintFlags{Running: newRoot(a), Reach: cli.VaultReach{Name: "shop"}}
	a.SetOwnStore(true)
	names := []string{
		"old holdfast status reports", "holdfast snapshots", "holdfast release undo 1", "{command}", "100%v", "device x",
		poll.ErrNoQuorum.Error(), object.ErrLost.Error(),
	}
	for _, name := range names {
		step := remedy.Stepf("look into %s with %v", name, remedy.Command{"ls", "latest"})
		said.Reset()
		a.Warn("cannot read %s; %v", name, step)
		a.Say("%s; %v", name, step)
		a.Printf("%s; %v\n", name, step)
		a.Fail(exit.WithRemedy(errors.New(name), exit.Failed, step))
		want := "look into " + name + " with holdfast ls latest --vault shop\n"
		if strings.Count(said.String(), name) != 8 || strings.Count(said.String(), want) != 4 {
			t.Errorf("%s became:\n%s", name, &said)
		}

		// The name stands beside an error with the same text.
		said.Reset()
		failed := fmt.Errorf("read %s: %w", name, &object.ShortageError{Verdict: object.ErrLost, Causes: []error{errors.New("no piece")}})
		a.Warn("%v", failed)
		a.Fail(failed)
		if want := "read " + name + ": " + object.ErrLost.Error() + ": no piece\n"; strings.Count(said.String(), want) != 2 {
			t.Errorf("%s became:\n%s", name, &said)
		}
	}
}

// A command inside of a string gains no flag and no quoting, and cannot become a button.
func TestStepsNameTheirCommandsAsValues(t *testing.T) {
	root := newRoot(&cli.App{})
	printers := []string{"Say", "Warn", "WarnAs", "Printf", "Stepf", "Planf", "WithHint", "words", "Then"}
	inspectProgram(t, func(at string, n ast.Node) {
		call, isCall := n.(*ast.CallExpr)
		if !isCall || !slices.Contains(printers, strings.TrimPrefix(path.Ext("."+types.ExprString(call.Fun)), ".")) {
			return
		}
		for _, arg := range call.Args {
			for _, c := range commandsIn(root, joined(arg)) {
				if c.Cmd.HasParent() {
					t.Errorf("%s: give holdfast %s as a remedy.Command", at, cli.VerbPath(c.Cmd))
				}
			}
		}
	})
}

func TestEachArgumentOfACommandIsOneWord(t *testing.T) {
	inspectProgram(t, func(at string, n ast.Node) {
		line, isLiteral := n.(*ast.CompositeLit)
		if !isLiteral || typedCommand(line) == "" {
			return
		}
		for _, word := range line.Elts {
			if strings.Contains(joined(word), " ") {
				t.Errorf("%s: %q would be quoted as one argument", at, joined(word))
			}
		}
	})
}

// inspectProgram visits the syntax of all files but tests.
func inspectProgram(t *testing.T, visit func(at string, n ast.Node)) {
	files := token.NewFileSet()
	err := filepath.WalkDir("../../..", func(name string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, "_test.go") {
			return err
		}
		file, err := parser.ParseFile(files, name, nil, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		for n := range ast.Preorder(file) {
			switch n.(type) {
			case *ast.CallExpr, *ast.CompositeLit:
				visit(files.Position(n.Pos()).String(), n)
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}
