package root

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/cobra/doc"
	"github.com/spf13/pflag"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/system/linkguard"
)

// manMessage is printed by man when the pages are written.
type manMessage struct {
	Dir string `json:"dir"` // the folder of the manual pages
}

// MessageType implements cli.Message.
func (manMessage) MessageType() string { return "man" }

func manCommand(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use: "man DIR", Short: "write a manual page for every command into a folder", Args: cli.Exactly(1),
		Example: "  holdfast man ~/.local/share/man/man1\n  man holdfast-backup",
		RunE: func(_ *cobra.Command, args []string) error {
			if err := writeManual(newRoot(cli.Stdio()), args[0]); err != nil {
				return exit.WithHint(fmt.Errorf("write manual pages: %w", err), exit.Failed, "name a folder that this user can write to")
			}
			a.Record(manMessage{args[0]})
			a.Say("the manual pages are in %s; next: man holdfast", args[0])
			return nil
		},
	}
}

// writeManual changes the texts of root, which is of no use afterwards.
func writeManual(root *cobra.Command, dir string) error {
	if err := linkguard.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	root.InitDefaultCompletionCmd()
	root.InitDefaultVersionFlag()
	helpToMarkdown(root, map[*pflag.Flag]bool{})
	return doc.GenManTree(root, &doc.GenManHeader{Source: "holdfast " + cli.Version(), Manual: "holdfast manual"}, dir)
}

// helpToMarkdown protects plain help from cobra's generator, which would drop the stars of a pattern.
func helpToMarkdown(c *cobra.Command, done map[*pflag.Flag]bool) {
	c.DisableAutoGenTag = true
	c.Use, c.Short, c.Long = markdown(c.Use), markdown(c.Short), markdown(c.Long)
	c.LocalFlags().VisitAll(func(f *pflag.Flag) {
		if !done[f] {
			_, text := pflag.UnquoteUsage(f)
			done[f], f.Usage, f.DefValue = true, markdown(text), portableDefault(f)
		}
	})
	for _, sub := range c.Commands() {
		helpToMarkdown(sub, done)
	}
}

// markdown escapes plain text. Indented lines keep their layout.
func markdown(text string) string {
	escape := strings.NewReplacer(`\`, `\\`, "*", `\*`, "_", `\_`, "`", "\\`", "<", `\<`, "[", `\[`, "|", `\|`)
	var out strings.Builder
	block := false
	for line := range strings.Lines(text) {
		if indented := line[0] == ' ' || line[0] == '\t'; indented != block && line != "\n" {
			block = indented
			out.WriteString("\n")
		}
		if block {
			out.WriteString("    " + line)
		} else {
			out.WriteString(escape.Replace(line))
		}
	}
	return out.String()
}

// portableDefault keeps the machine that writes the pages out of them: a package takes them elsewhere.
func portableDefault(f *pflag.Flag) string {
	names := map[string]string{"device": "HOSTNAME", "mail-from": "holdfast@HOSTNAME", "scheduler": "this system's", "user": "true, except for root"}
	if name, ok := names[f.Name]; ok && f.DefValue != "" && f.DefValue != "[]" {
		return name
	}
	return f.DefValue
}
