package fromcopy

import (
	"context"
	"os"

	"github.com/spf13/pflag"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/ident"
	"holdfast/internal/typed"
	"holdfast/offsite/remote"
)

// Flags say which copy is read.
type Flags struct {
	Address string // empty if none is
	KeyFile string
	AsOf    string
	CallAt  string
	CopyTo  string // the folder for the download; empty for the cache

	Branch      string // see AddBranch
	OtherBranch string // a move.Answer

	NoRoomCheck bool // see CheckRoom

	name string // of the flag that sets Address
}

// Add defines the flag with the address, --key-file and --call-at.
func (f *Flags) Add(fl *pflag.FlagSet, name, usage string) {
	f.name = name
	fl.StringVar(&f.Address, name, "", usage)
	fl.StringVar(&f.KeyFile, "key-file", "", "with --"+name+": `file` with a friend's read-only line, or the bucket's key, which need only read "+
		"(default: $"+remote.EnvAccessKey+" and $"+remote.EnvSecretKey+")")
	fl.StringVar(&f.CallAt, "call-at", "", "with --"+name+", for a friend who must call: the `HOST:PORT` that you have forwarded to this machine")
}

// AddAsOf defines --as-of.
func (f *Flags) AddAsOf(fl *pflag.FlagSet) {
	fl.StringVar(&f.AsOf, "as-of", "", "with --"+f.name+": leave out all that was uploaded after this `time`, such as '2026-12-10 18:00' or 3d")
}

// Check refuses an empty address, and the other flags without one.
func (f Flags) Check(fl *pflag.FlagSet) error {
	switch {
	case f.Address != "":
		return nil
	case fl.Changed(f.name):
		return exit.Usagef("--%s: %w", f.name, cli.ErrEmptyValue)
	case f.KeyFile != "":
		return exit.Usagef("--key-file needs --%s", f.name)
	case f.CallAt != "":
		return exit.Usagef("--call-at needs --%s", f.name)
	case f.AsOf != "":
		return exit.Usagef("--as-of needs --%s", f.name)
	}
	return nil
}

// read finds the copy of a vault, which may be undefined.
func (c *Copy) read(f Flags, vault ident.CID) (err error) {
	if c.Address, c.line, err = ReadAddress(f.Address, c.app.In); err != nil {
		return exit.Usagef("--%s: %w", f.name, err)
	}
	if err := c.readCallAt(f.CallAt); err != nil {
		return err
	}
	if c.Address, err = SpaceIn(c.Address, vault); err != nil || f.AsOf == "" {
		return err
	}
	if c.AsOf, err = typed.ParsePast(f.AsOf, c.app.Clock()); err != nil {
		return exit.BadValue("as-of", err)
	}
	return nil
}

// IsFolder reports whether the flags name a folder, and not another machine.
func (f Flags) IsFolder() bool {
	if f.Address == "-" {
		return false
	}
	at, _, _ := ReadAddress(f.Address, nil) // Open reports a bad one
	return at.IsFolder()
}

// credentials takes the key of --key-file, or else the one that this machine keeps for the address, or else that of
// the environment. Without any, it asks at a terminal, and notes the answer in asked.
func (f Flags) credentials(ctx context.Context, a *cli.App, address remote.Address, asked *TypedKey) (remote.Credentials, error) {
	if address.IsFolder() {
		return remote.Credentials{}, nil
	}
	if kept := keptKey(address); kept.IsComplete() && f.KeyFile == "" {
		kept.Authority = "" // the environment may name a newer one
		return WithAuthority(kept, address)
	}
	c, err := remote.FindCredentials(address, f.KeyFile, os.Getenv)
	lacksKey := err != nil && f.KeyFile == ""
	if lacksKey && a.IsInteractive() {
		a.Say("the bucket needs a key that may read it; your login at the provider can make one")
		if c, err = AskKey(ctx, a); err != nil {
			return c, err
		}
		*asked = TypedKey{address, c}
	}
	if err != nil {
		return c, exit.WithHint(err, exit.Usage, "give --key-file a file with the lines "+remote.EnvAccessKey+"=... and "+remote.EnvSecretKey+"=...; a read-only key is enough")
	}
	return WithAuthority(c, address)
}
