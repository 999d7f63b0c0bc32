package cli

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
)

// VerbPath returns a command's words after the program's name, such as "vault device add".
func VerbPath(c *cobra.Command) string { return strings.TrimPrefix(c.CommandPath(), "holdfast ") }

// IsUnder reports whether a command is one of some, or below it.
func IsUnder(c *cobra.Command, paths ...string) bool {
	own := VerbPath(c) + " "
	return slices.ContainsFunc(paths, func(path string) bool { return strings.HasPrefix(own, path+" ") })
}
