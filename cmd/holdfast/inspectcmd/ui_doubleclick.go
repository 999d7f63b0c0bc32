package inspectcmd

import (
	"github.com/inconshreveable/mousetrap"
	"github.com/spf13/cobra"
)

// ForDoubleClick returns the command line, which is ui for a program that Windows' Explorer has started without one.
func ForDoubleClick(args []string) []string {
	if len(args) > 0 || !mousetrap.StartedByExplorer() {
		return args
	}
	cobra.MousetrapHelpText = "" // or cobra would ask for a terminal, and exit
	return []string{"ui"}
}
