//go:build slow

package backupcmd

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
)

// A pattern with ! that is typed last, and applied before what it is to cancel, leaves a wanted file
// out: the backup does not end with 0.
func TestCancellingPatternThatComesTooEarly(t *testing.T) {
	dir := t.TempDir()
	t.Chdir(dir)
	t.Setenv(cli.EnvHome, t.TempDir())
	for name, text := range map[string]string{"logs": "*.log\n", "keep": "!shop.log\n", "shop.log": "sales"} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for flags, cancels := range map[string]bool{
		"--exclude-file logs --exclude !shop.log":               false,
		"--exclude *.o --exclude-file logs --exclude !shop.log": false,
		"--iexclude *.LOG --exclude !shop.log":                  false,
		"--iexclude *.LOG --exclude-file keep":                  false,
		"--exclude *.log --exclude !shop.log --iexclude *.o":    true,
		"--exclude *.log --exclude-file keep":                   true,
		"--exclude-file logs --exclude-file keep":               true,
		"--exclude-file logs --iexclude !shop.log":              true,
		"--iexclude *.o --exclude *.log --exclude !shop.log":    true,
		"--exclude-file keep --exclude *.log":                   true,
	} {
		var out, warnings strings.Builder
		c := BackupCommand(&cli.App{Out: &out, Err: &warnings})
		c.SetOut(io.Discard)
		c.SetArgs(append(strings.Fields(flags), "--dry-run", dir))
		if err := c.ExecuteContext(t.Context()); (err == nil) != cancels || err != nil && exit.Explain(err).Exit != exit.Unread {
			t.Errorf("%s: %v", flags, err)
		}
		if strings.Contains(out.String(), "3 files") != cancels || strings.Contains(warnings.String(), "shop.log") == cancels {
			t.Errorf("%s: %s%s", flags, &out, &warnings)
		}
	}
}
