package root

import (
	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/system/memory"
)

// neededMemory returns the stated minimum of a command that moves a vault's data, and 0 for any other.
// A node sees to this itself, since it keeps its note in its own folder.
func neededMemory(c *cobra.Command) int64 {
	switch {
	case cli.IsUnder(c, "store run", "offsite keep"):
		return memory.Least
	case cli.IsUnder(c, "setup", "backup", "run", "put", "get", "restore", "dump", "mount", "browse", "check", "drill", "recover",
		"offsite add", "offsite run", "offsite check", "import", "export", "copy", "rewrite", "compact", "vault move", "serve", "ui", "container"):
		return memory.Small
	}
	return 0
}

// withMemoryWatch has the commands below c warn of too little memory, and of kills for lack of it.
func withMemoryWatch(a *cli.App, c *cobra.Command) {
	for _, sub := range c.Commands() {
		withMemoryWatch(a, sub)
	}
	run := c.RunE
	if run == nil {
		return
	}
	c.RunE = func(c *cobra.Command, args []string) error {
		if err := memory.Check(); err != nil {
			return exit.WithHint(err, exit.Usage, "correct the variable, or unset it")
		}
		needed, isReport := neededMemory(c), cli.IsUnder(c, "status", "doctor", "store list")
		if needed == 0 && !isReport {
			return run(c, args)
		}
		h, homeless := cli.Home()
		watch := cli.WatchMemory{Dir: h.Dir, Warn: a.Warn}
		watch.Need(needed)
		switch {
		case homeless != nil:
		case isReport:
			watch.TellKills()
		default:
			return watch.Run(c.Context(), cli.VerbPath(c), func() error { return run(c, args) })
		}
		return run(c, args)
	}
}
