package main

import (
	"context"
	"fmt"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"holdfast/internal/typed"
)

// resticLogin holds the flags that unlock a restic repository.
type resticLogin struct {
	file, command, hint string
	none                bool
}

func (l *resticLogin) add(c *cobra.Command) {
	fl := c.Flags()
	fl.StringVarP(&l.file, "password-file", "p", "", "read the repository's password from this file")
	fl.StringVar(&l.command, "password-command", "", "take the repository's password from the output of this shell command")
	fl.BoolVar(&l.none, "insecure-no-password", false, "use the empty password")
	fl.StringVar(&l.hint, "key-hint", "", "try the key with this ID first (default: $RESTIC_KEY_HINT)")
}

// resticPassword returns the password. As for restic, spaces around it count only if it is typed or in a variable.
func (a *app) resticPassword(ctx context.Context, l resticLogin) (password string, err error) {
	if l.file == "" && l.command == "" && !l.none {
		l.file, l.command, password = os.Getenv("RESTIC_PASSWORD_FILE"), os.Getenv("RESTIC_PASSWORD_COMMAND"), os.Getenv("RESTIC_PASSWORD")
	}
	switch {
	case l.file != "" && l.command != "" || l.none && l.file+l.command != "":
		return "", usagef("give only one of a password file, a password command and --insecure-no-password")
	case l.command != "":
		c := shellCommand(ctx, l.command)
		c.Stdout = nil
		p, err := c.Output()
		if err != nil {
			return "", withHint(fmt.Errorf("the password command failed: %w", err), exitFailed, "run it by itself to see why, or use --password-file")
		}
		return strings.TrimSpace(string(p)), nil
	case l.file != "":
		p, err := typed.ReadFile(l.file, maxTyped)
		if err != nil {
			return "", usagef("password file: %w", err)
		}
		return strings.TrimSpace(verbatimText(p)), nil
	case l.none || password != "":
		return password, nil
	case !a.canAsk():
		return "", usagef("the repository's password is needed: use --password-file, --password-command or RESTIC_PASSWORD")
	}
	err = a.askHidden(ctx, "password of the restic repository", func(text string) error {
		password = strings.TrimRight(text, "\n")
		return nil
	})
	return password, err
}

// verbatimText decodes a file only if it has a byte order mark: passwords and paths may be any bytes.
func verbatimText(p []byte) string {
	if text := string(p); !strings.HasPrefix(text, "\xff\xfe") && !strings.HasPrefix(text, "\xfe\xff") {
		return strings.TrimPrefix(text, "\ufeff")
	}
	return typed.Text(p)
}
