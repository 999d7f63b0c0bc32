package root

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"
)

// purpose is what people want to do, with the top-level commands that serve it.
type purpose struct{ title, commands string }

// purposes has each top-level command once, the most common first.
func purposes() []purpose {
	return []purpose{
		{"Begin", "setup ui demo"},
		{"Back up", "run backup config schedule put import"},
		{"See whether all is well", "status doctor check drill repair whatif"},
		{"Get alarms", "watch news loss"},
		{"Look into backups", "snapshots ls find history diff browse mount tag"},
		{"Get files back", "restore dump get trash recover"},
		{"Delete, keep, and free space", "stats forget compact rewrite hold release"},
		{"Manage disks and copies", "store offsite copy"},
		{"Manage the kit, the rules and more machines", "vault"},
		{"Store for other programs", "serve s3 bucket ipfs export container"},
		{"Guard another person's vault", "guardian"},
		{"Run a network, and contribute disk", "network node operator"},
		{"Prove what has happened", "receipt verify-receipt incident"},
		{"Test and learn", "testnet help man completion version"},
	}
}

// allUsage lists the whole tree of commands.
func allUsage(root *cobra.Command) string {
	byName := map[string]*cobra.Command{}
	for _, c := range root.Commands() {
		byName[c.Name()] = c
	}
	var text strings.Builder
	text.WriteString(topicsLine() + "\n\n")
	for _, p := range purposes() {
		text.WriteString(p.title + ":\n")
		for name := range strings.FieldsSeq(p.commands) {
			text.WriteString(treeRows(byName[name]))
		}
		text.WriteString("\n")
	}
	return text.String() + "Flags of every command:\n" + root.PersistentFlags().FlagUsages()
}

// treeRows lists a command and those below it, each by the words that are typed.
func treeRows(c *cobra.Command) string {
	if c.Hidden {
		return ""
	}
	rows := fmt.Sprintf("  %-22s  %s\n", strings.TrimPrefix(c.CommandPath(), "holdfast "), c.Short)
	for _, sub := range c.Commands() {
		rows += treeRows(sub)
	}
	return rows
}
