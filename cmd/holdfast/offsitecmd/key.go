package offsitecmd

import (
	"context"
	"io"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/fromcopy"
	"holdfast/internal/remedy"
	"holdfast/offsite/remote"
)

// keyFile is the flag --key-file. A key is never an argument, which other users could see.
type keyFile string

func (f *keyFile) define(c *cobra.Command) {
	c.Flags().StringVar((*string)(f), "key-file", "", "`file` with the bucket's key or a friend's line, or - for standard input (default: $"+remote.EnvAccessKey+" and $"+remote.EnvSecretKey+")")
}

// read takes the key from the file, the environment, or the person at the terminal. A folder has none.
func (f keyFile) read(ctx context.Context, a *cli.App, at remote.Address) (key remote.Credentials, err error) {
	switch {
	case at.IsFolder() && f != "":
		return key, exit.Usagef("--key-file is for a bucket, and %s is a folder; a bucket's address begins with s3:", at)
	case at.IsFolder():
		return key, nil
	case f == "-":
		var text []byte
		if text, err = io.ReadAll(io.LimitReader(a.In, cli.MaxTyped)); err == nil {
			key, err = remote.ParseKeyFile(text, at)
		}
	default:
		key, err = remote.FindCredentials(at, string(f), os.Getenv)
	}
	if err != nil && f == "" && a.IsInteractive() {
		if key, err = fromcopy.AskKey(ctx, a); err != nil {
			return key, err
		}
	}
	if err != nil {
		return key, exit.WithHint(err, exit.Usage, "give --key-file FILE, with the lines "+remote.EnvAccessKey+"=... and "+remote.EnvSecretKey+"=...")
	}
	return fromcopy.WithAuthority(key, at)
}

// mayKeepTypedKey gets the consent to store a key that was typed only for reading. On the worst day it may be
// an administrator's, and no trial of the bucket can show that.
func (a *adding) mayKeepTypedKey(ctx context.Context, at remote.Address) (bool, error) {
	const risk = "do not leave an administrator's key here, or one that an intruder may know"
	if a.Yes || a.JSON {
		a.Warn("this machine keeps the key that you have typed if the copy is added; %s; to replace it: %v",
			risk, remedy.Command{"offsite", "add", at.String(), "--key-file", "FILE"})
		return true, nil
	}
	a.Tell("The copy needs a key that stays on this machine. But " + risk + ".")
	answer, err := a.AskLine(ctx, "keep the key that you have typed? [y/N]")
	return isYes(answer), err
}

func isYes(answer string) bool {
	word := strings.ToLower(strings.TrimSpace(answer))
	return word == "y" || word == "yes"
}
