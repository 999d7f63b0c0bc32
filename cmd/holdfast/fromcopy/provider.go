package fromcopy

import (
	"cmp"
	"context"
	"errors"
	"os"
	"strings"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/system/shell"
	"holdfast/offsite"
	"holdfast/offsite/remote"
)

// This file has what all commands that reach a bucket have in common.

const hintAuthority = "if the server has a private certificate authority, set " + remote.EnvAuthority +
	" to the file with its certificate; offsite add keeps it for later runs"

const hintMasterKey = "add a new application key for the bucket in Backblaze's console, and give it with --key-file"

const hintSession = "renew " + remote.EnvToken + " and its key, then repeat the command; with a permanent key, unset that variable"

// WithAuthority adds a private certificate authority to a bucket's key: the one that the environment names, or else
// that of the key file, or else the one that this machine keeps for the address. That of SSL_CERT_FILE comes on top.
func WithAuthority(key remote.Credentials, at remote.Address) (remote.Credentials, error) {
	if !at.UsesTLS() {
		return key, nil
	}
	named, err := remote.NamedAuthority(os.Getenv)
	if err != nil {
		return key, exit.WithHint(err, exit.Usage, "set "+remote.EnvAuthority+" to a file with a certificate, or unset it")
	}
	key.Authority = cmp.Or(named, key.Authority, keptKey(at).Authority).And(remote.SystemAuthority(os.Getenv))
	return key, nil
}

// TypedKey is a bucket's key that was typed earlier in this command. The zero value has none.
type TypedKey struct {
	at  remote.Address
	key remote.Credentials
}

// For returns the key only for the address that it was typed for: recovered settings may name a thief's bucket.
func (k TypedKey) For(at remote.Address) (key remote.Credentials, found bool) {
	if !at.IsBucket() || !k.at.SamePlace(at) {
		return key, false
	}
	return k.key, true
}

// AskKey asks the person at the terminal for a bucket's key.
func AskKey(ctx context.Context, a *cli.App) (key remote.Credentials, err error) {
	if key.AccessKey, err = a.AskLine(ctx, "the bucket's access key ID:"); err != nil {
		return key, err
	}
	if key.AccessKey = strings.TrimSpace(key.AccessKey); key.AccessKey == "" {
		return key, exit.UsageError(remote.ErrNoCredentials)
	}
	err = a.AskHidden(ctx, "its secret key", func(text string) error {
		if key.SecretKey = strings.TrimSpace(text); key.SecretKey == "" {
			return errors.New("the secret key is empty")
		}
		return nil
	})
	return key, err
}

func keptKey(at remote.Address) remote.Credentials {
	h, err := cli.Home()
	if err != nil {
		return remote.Credentials{}
	}
	return offsite.KeptKey(h, at)
}

// ExplainProvider gives a refusal its exit code and hint, if they are the same for every command. Otherwise it returns nil.
func ExplainProvider(err error) error {
	var moved remote.Moved
	switch {
	case errors.As(err, &moved):
		return exit.WithHint(err, exit.Config, "use that address instead: "+shell.Quote(moved.To.String()))
	case errors.Is(err, remote.ErrCertificate):
		return exit.WithHint(err, exit.Config, hintAuthority)
	case errors.Is(err, remote.ErrSession):
		return exit.WithHint(err, exit.NoRight, hintSession)
	case errors.Is(err, remote.ErrMasterKey):
		return exit.WithHint(err, exit.NoRight, hintMasterKey)
	case errors.Is(err, remote.ErrCapped):
		return exit.WithHint(err, exit.Full, "raise the cap or the quota at the provider, then run the command again")
	case errors.Is(err, remote.ErrArchived):
		return exit.WithHint(err, exit.Config, "restore the objects from the archive at the provider, and remove the bucket's lifecycle rule")
	case errors.Is(err, remote.ErrNoVersions):
		return exit.WithHint(err, exit.Failed, "try again later; if it lasts, ask the provider why ListObjectVersions fails")
	case errors.Is(err, remote.ErrAnswer):
		return exit.WithHint(err, exit.Failed, "check that the address is that of an S3 bucket, and not of the provider's console")
	}
	return nil
}
