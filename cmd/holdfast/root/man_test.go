package root

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"holdfast/cmd/holdfast/cli"
)

func TestManualKeepsEveryWordOfTheHelp(t *testing.T) {
	dir := t.TempDir()
	if err := writeManual(newRoot(cli.Stdio()), dir); err != nil {
		t.Fatal(err)
	}
	escapes := regexp.MustCompile(`\\f[BIRP]|\\&|\\(.)`)
	for todo := []*cobra.Command{newRoot(cli.Stdio())}; len(todo) > 0; todo = todo[1:] {
		c := todo[0]
		if c.Hidden {
			continue
		}
		todo = append(todo, c.Commands()...)
		roff, err := os.ReadFile(filepath.Join(dir, strings.ReplaceAll(c.CommandPath(), " ", "-")+".1"))
		if err != nil {
			t.Fatal(err)
		}
		page, help := escapes.ReplaceAllString(string(roff), "$1"), []string{c.Use, c.Short, c.Long, c.Example}
		c.Flags().VisitAll(func(f *pflag.Flag) {
			if _, text := pflag.UnquoteUsage(f); !f.Hidden {
				help = append(help, "--"+f.Name, text)
			}
		})
		if strings.Contains(page, `--device="`+cli.Hostname()) || strings.Contains(page, `="holdfast@`+cli.Hostname()) {
			t.Errorf("the page of %s names this machine", c.CommandPath())
		}
		for word := range strings.FieldsSeq(strings.Join(help, " ")) {
			if !strings.Contains(page, word) {
				t.Errorf("the page of %s lacks %q", c.CommandPath(), word)
			}
		}
	}
}
