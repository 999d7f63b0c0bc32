package thisnode

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/remedy"
	"holdfast/node"
	"holdfast/node/identity"
	"holdfast/node/nodeconfig"
	"holdfast/node/nodehost"
)

// DirFlag adds --dir, with the default folder as its value, to a command whose RunE is set. If the command
// then finds no node, its error says where it looked.
func DirFlag(c *cobra.Command, dir *string) {
	c.Flags().StringVar(dir, "dir", nodehost.DefaultDir(), "the node's folder (default: $"+nodehost.EnvDir+", or else this user's or the package's)")
	c.Flags().Lookup("dir").DefValue = "" // manual pages must not name the folder of the user that made them
	run := c.RunE
	c.RunE = func(c *cobra.Command, args []string) error { return byFolder(*dir, run(c, args)) }
}

// NeedDir refuses an empty --dir, as of a variable that a script has not set. It is also empty for a user without a home.
func NeedDir(dir string) error {
	if dir == "" {
		return exit.Usagef("--dir is needed")
	}
	return nil
}

// byFolder explains the failure of a command by a move, if that is why the folder's node does not run or is missing.
func byFolder(dir string, err error) error {
	lacks := func(part error) bool { return errors.Is(err, part) }
	if !slices.ContainsFunc([]error{node.ErrNotRunning, nodeconfig.ErrNoNode, identity.ErrNoCertificate}, lacks) {
		return err
	}
	if moving := identity.CheckNoMove(dir); moving != nil {
		return exit.WithRemedy(moving, exit.Explain(err).Exit, exit.Explain(moving).Hint...)
	}
	return withoutNode(dir, err)
}

// withoutNode explains the failure of a command by a folder that holds no node, if that is the cause.
func withoutNode(dir string, err error) error {
	if !errors.Is(err, node.ErrNotRunning) && !errors.Is(err, nodeconfig.ErrNoNode) {
		return err
	}
	if _, found := os.Lstat(filepath.Join(dir, nodeconfig.ConfigName)); !errors.Is(found, fs.ErrNotExist) {
		return err
	}
	hint := exit.Explain(nodeconfig.ErrNoNode).Hint
	if nodehost.Installed() && os.Geteuid() != 0 {
		hint = remedy.Planf("for the package's node in %s, run the command with sudo; otherwise %v", nodehost.PackageDir, hint)
	}
	return exit.WithRemedy(fmt.Errorf("%w: %s", nodeconfig.ErrNoNode, dir), exit.Explain(err).Exit, hint...)
}
