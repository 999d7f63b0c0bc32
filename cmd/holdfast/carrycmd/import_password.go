package carrycmd

import (
	"context"
	"fmt"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/system/shell"
	"holdfast/internal/typed"
)

// ResticLogin holds the flags that unlock a restic repository.
type ResticLogin struct {
	File, Command, hint string
	None                bool
}

func (l *ResticLogin) add(c *cobra.Command) {
	fl := c.Flags()
	fl.StringVarP(&l.File, "password-file", "p", "", "read the repository's password from this file")
	fl.StringVar(&l.Command, "password-command", "", "take the repository's password from the output of this shell command")
	fl.BoolVar(&l.None, "insecure-no-password", false, "use the empty password")
	fl.StringVar(&l.hint, "key-hint", "", "try the key with this ID first (default: $RESTIC_KEY_HINT)")
}

// ResticPassword returns the password. As for restic, spaces around it count only if it is typed or in a variable.
func ResticPassword(ctx context.Context, a *cli.App, l ResticLogin) (password string, err error) {
	if l.File == "" && l.Command == "" && !l.None {
		l.File, l.Command, password = os.Getenv("RESTIC_PASSWORD_FILE"), os.Getenv("RESTIC_PASSWORD_COMMAND"), os.Getenv("RESTIC_PASSWORD")
	}
	switch {
	case l.File != "" && l.Command != "" || l.None && l.File+l.Command != "":
		return "", exit.Usagef("give only one of a password file, a password command and --insecure-no-password")
	case l.Command != "":
		c := shell.Command(ctx, l.Command)
		c.Stdout = nil
		p, err := c.Output()
		if err != nil {
			return "", exit.WithHint(fmt.Errorf("the password command failed: %w", err), exit.Failed, "run it by itself to see why, or use --password-file")
		}
		return strings.TrimSpace(string(p)), nil
	case l.File != "":
		p, err := typed.ReadFile(l.File, cli.MaxTyped)
		if err != nil {
			return "", exit.Usagef("password file: %w", err)
		}
		return strings.TrimSpace(typed.Decode(p)), nil // restic takes any bytes, and another encoding would be another password
	case l.None || password != "":
		return password, nil
	case !a.CanAsk():
		return "", exit.Usagef("the repository's password is needed: use --password-file, --password-command or RESTIC_PASSWORD")
	}
	err = a.AskHidden(ctx, "password of the restic repository", func(text string) error {
		password = strings.TrimRight(text, "\n")
		return nil
	})
	return password, err
}
