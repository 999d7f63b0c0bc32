package fromcopy

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"holdfast/app/move"
	"holdfast/cmd/holdfast/cli"
	"holdfast/internal/ident"
	"holdfast/offsite"
	"holdfast/offsite/destination"
	"holdfast/offsite/layout"
	"holdfast/offsite/remote"
	"holdfast/vault/local"
)

// This file holds the rule by which a gateway finds that it may stand in the place of a lost one.

// ErrEarlier says that a destination has a vault of which this machine knows nothing.
var ErrEarlier = errors.New("holds an earlier vault")

// Destination is where a gateway is to keep its copy.
type Destination struct {
	Address remote.Address
	KeyFile string // empty for the environment, and - for standard input
	Line    string // of a friend
}

// VetAsked returns nil if a gateway's copy may be added, and keeps the alarm about an earlier vault up to date.
// A copy beside that vault would make its kit look outdated.
//
// SPEC: A gateway adds its copy only where it finds no earlier vault, unless a further vault is meant.
func (d Destination) VetAsked(ctx context.Context, a *cli.App, h local.Home, p local.Profile) error {
	book := destination.Open(h, p)
	asked, found, _ := book.Asked() // a damaged note is an alarm of its own
	if !found || !asked.Address.SamePlace(d.Address) || asked.Further {
		return nil
	}
	err := d.CheckEarlier(ctx, a, h, p.Vault)
	isEarlier := errors.Is(err, ErrEarlier)
	if isDecided := isEarlier || err == nil; !isDecided || asked.Earlier == isEarlier {
		return err
	}
	asked.Earlier = isEarlier
	return errors.Join(err, book.Ask(asked))
}

// CheckEarlier returns ErrEarlier, or why it cannot tell. It writes nothing, but redeems a friend's line. Own is zero before a first start. Others do
// not count where that vault, or the one from which it was moved, has a copy.
func (d Destination) CheckEarlier(ctx context.Context, a *cli.App, h local.Home, own ident.CID) error {
	conn, err := d.open(ctx, a, h)
	if errors.Is(err, remote.ErrLineUsed) && !own.Defined() {
		return fmt.Errorf("another machine has used the line for %s, which likely %w", PlaceOf(d.Address), ErrEarlier)
	}
	if errors.Is(err, fs.ErrNotExist) && d.isNewFolder() {
		return nil
	}
	if err != nil {
		return fmt.Errorf("%s: %w", PlaceOf(d.Address), err)
	}
	defer conn.Close()
	source := move.SourceOf(h, own).Vault
	here, foreign := vaultsOf(h), false
	for _, folder := range []string{layout.Ledgers, layout.SpareLedgers} {
		for v, err := range conn.List(ctx, folder) {
			if err != nil {
				return fmt.Errorf("%s: %w", PlaceOf(d.Address), err)
			}
			vault, _, ok := layout.Parse(v.Name)
			if !ok || v.Marker {
				continue
			}
			if vault == own || vault == source {
				return nil
			}
			if foreign = foreign || !slices.Contains(here, vault); foreign && !own.Defined() {
				break
			}
		}
		if foreign {
			return fmt.Errorf("%s %w", PlaceOf(d.Address), ErrEarlier)
		}
	}
	return nil
}

// isNewFolder reports whether a missing folder is only still to be made. Without its parent, its disk is likely away.
func (d Destination) isNewFolder() bool {
	_, err := os.Stat(filepath.Dir(d.Address.Folder()))
	return d.Address.IsFolder() && err == nil
}

func vaultsOf(h local.Home) (all []ident.CID) {
	names, _ := h.Names() // an empty machine has none
	for _, name := range names {
		if p, err := h.Load(name); err == nil {
			all = append(all, p.Vault)
		}
	}
	return all
}

func (d Destination) open(ctx context.Context, a *cli.App, h local.Home) (remote.Conn, error) {
	key, err := d.key(ctx, a, h)
	if err == nil {
		key, err = WithAuthority(key, d.Address)
	}
	if err != nil {
		return nil, err
	}
	return remote.Open(d.Address, key, remote.Options{Untried: true})
}

// key leaves what it has read from standard input there, for the command that adds the copy.
func (d Destination) key(ctx context.Context, a *cli.App, h local.Home) (remote.Credentials, error) {
	if d.Address.IsFriend() {
		line, _ := ParseLine(d.Line) // there may be none
		if !line.Pairs() {
			return remote.Credentials{}, offsite.ErrNoLine
		}
		return offsite.Redeem(ctx, h, line, remote.Credentials{})
	}
	if d.Address.IsFolder() {
		return remote.Credentials{}, nil
	}
	if d.KeyFile != "-" {
		return remote.FindCredentials(d.Address, d.KeyFile, os.Getenv)
	}
	text, err := io.ReadAll(io.LimitReader(a.In, cli.MaxTyped))
	if err != nil {
		return remote.Credentials{}, err
	}
	a.In = bytes.NewReader(text)
	return remote.ParseKeyFile(text, d.Address)
}

// AddOptions are the argument and the flags of offsite add.
type AddOptions struct {
	Address              string // or a friend's line
	Name                 string // of a friend
	KeyFile              string
	Yes, NoLocks, NoCopy bool
	Upload               *int64         // nil leaves the limit as it is
	OverdueAfter         *time.Duration // likewise

	TypedKey TypedKey // is tried before the command asks for a key
}
