package offsitecmd

import (
	"context"
	"io"
	"os"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/internal/cli"
	"holdfast/cmd/holdfast/internal/exit"
	"holdfast/cmd/holdfast/internal/fromcopy"
	"holdfast/internal/vault/offsite/remote"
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
	if err != nil && f == "" && a.CanAsk() && !a.JSON {
		if key, err = fromcopy.AskKey(ctx, a); err != nil {
			return key, err
		}
	}
	if err != nil {
		return key, exit.WithHint(err, exit.Usage, "give --key-file FILE, with the lines "+remote.EnvAccessKey+"=... and "+remote.EnvSecretKey+"=...")
	}
	return fromcopy.WithAuthority(key, at)
}
