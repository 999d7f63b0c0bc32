package root

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
)

// isEveryday reports whether a command is one that owners and guardians run all year, and has no --verbose.
func isEveryday(c *cobra.Command) bool {
	everyday := []string{
		"setup", "backup", "restore", "status", "snapshots", "ls", "find", "history", "diff", "run", "schedule", "forget", "trash",
		"hold", "loss", "news", "watch", "drill", "recover", "guardian", "doctor",
	}
	path := strings.Fields(c.CommandPath())
	return len(path) > 1 && slices.Contains(everyday, path[1]) && !c.Flags().Changed("verbose")
}
