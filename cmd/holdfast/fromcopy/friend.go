package fromcopy

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/health"
	"holdfast/internal/ident"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/offsite"
	"holdfast/offsite/destination"
	"holdfast/offsite/layout"
	"holdfast/offsite/remote"
	"holdfast/seal"
	"holdfast/vault/local"
)

// giveAddressLine is the remedy that reads a copy at a friend's new address.
const giveAddressLine remedy.Kind = "give_address_line"

// This file has what all commands that reach a friend, or read his disk, have in common.

// Known returns the copies that this machine has added.
func Known() destination.Known {
	h, err := cli.Home()
	if err != nil {
		return nil
	}
	return destination.KnownIn(h)
}

// PlaceOf names the copy at an address in a sentence.
func PlaceOf(at remote.Address) string { return Known().At(at).Place() }

// ReadAddress reads a destination as a person gives it: its address, a friend's name or line, a file that has a line,
// or - for a line on standard input. The Line is zero for an address.
func ReadAddress(given string, stdin io.Reader) (remote.Address, offsite.Line, error) {
	info, err := os.Stat(given)
	isFile, isFolder := err == nil && !info.IsDir(), err == nil && info.IsDir()
	if given != "-" && !isFile && !remote.IsLine(given) {
		at, err := Known().ParseAddress(given)
		if isFolder && at.IsFriend() {
			return remote.Address{}, offsite.Line{}, destination.AlsoFolder(given)
		}
		return at, offsite.Line{}, err
	}
	text, err := readGiven(given, stdin)
	if err == nil && isFile && !remote.IsLine(text) {
		err = fmt.Errorf("%s is not a folder, and has no line of a friend", given)
	}
	if err != nil {
		return remote.Address{}, offsite.Line{}, err
	}
	line, err := ParseLine(text)
	return line.Address, line, err
}

// readGiven returns a line as it is, and otherwise the text of a file or of standard input.
func readGiven(given string, stdin io.Reader) (string, error) {
	var text []byte
	var err error
	switch _, absent := os.Stat(given); {
	case given == "-":
		text, err = typed.Read(stdin, cli.MaxTyped)
	case absent != nil && remote.IsLine(given):
		return given, nil
	default:
		text, err = typed.ReadFile(given, cli.MaxTyped)
	}
	return typed.Text(text), err
}

// ParseLine finds a friend's line in a text.
func ParseLine(text string) (offsite.Line, error) {
	line, err := remote.ReadLine([]string{"-"}, strings.NewReader(text))
	if err != nil {
		return offsite.Line{}, err
	}
	return offsite.Line{Line: line, Text: strings.TrimSpace(text)}, nil
}

// LineFor reads the value of --key-file as a line for a friend's space.
func LineFor(at remote.Address, given string, stdin io.Reader) (offsite.Line, error) {
	text, err := readGiven(given, stdin)
	if err != nil {
		return offsite.Line{}, err
	}
	return lineFor(at, text)
}

func lineFor(at remote.Address, text string) (offsite.Line, error) {
	line, err := ParseLine(text)
	if err == nil && !line.Address.SamePlace(at) {
		err = errors.New("that line is for another space than the address")
	}
	return line, err
}

// FriendKey is what a command has been given to read at a friend.
type FriendKey struct {
	Line  offsite.Line // in the place of the address
	File  string       // with a read-only line or a kit; - for standard input
	Words seal.Entropy
}

func hintReadLine() remedy.Remedy {
	return remedy.Stepf("give the vault's kit; or ask the friend for the line of %v, and give that in place of the address", remedy.Command{"offsite", "keep", "--read-line"})
}

// Read takes a read-only line, or else the kit, or else the write key that this machine keeps.
func (k FriendKey) Read(a *cli.App, at remote.Address) (key remote.Credentials, err error) {
	if k.File != "" {
		if err := k.readFile(a, at); err != nil {
			return key, exit.WithRemedy(err, exit.Usage, hintReadLine())
		}
	}
	switch {
	case k.Line.Reads():
		return k.Line.Credentials(), nil
	case k.Words != seal.Entropy{}:
		return remote.FriendCredentials(k.Words.OwnerKey()), nil
	}
	if key = keptKey(at); !key.IsComplete() {
		return key, exit.WithRemedy(errors.New("nothing that was given may read at the friend"), exit.Usage, hintReadLine())
	}
	return key, nil
}

func (k *FriendKey) readFile(a *cli.App, at remote.Address) error {
	text, err := readGiven(k.File, a.In)
	if err != nil {
		return err
	}
	if remote.IsLine(text) {
		k.Line, err = lineFor(at, text)
		return err
	}
	kit, err := local.ReadKit(strings.NewReader(text))
	k.Words = kit.Entropy
	return err
}

// ExplainReading gives the failure of a read at a friend its exit code and hint. It returns nil for any other.
func ExplainReading(err error, at remote.Address) error {
	_, isCalled := at.Calls()
	switch {
	case !at.IsFriend():
	case offsite.IsAway(err):
		return exit.WithRemedy(err, exit.Network,
			remedy.Remedy{Kind: health.SwitchOn, Text: "ask the friend to switch the machine on, and run the same command again"},
			remedy.Remedy{Text: "if his machine " + prose.Mark(isCalled, "calls another address") + prose.Mark(!isCalled, "cannot be dialled") +
				", a recovery with --call-at HOST:PORT prints a line for him"},
			remedy.Remedy{Kind: giveAddressLine, Text: "if its address has changed, give the line of his holdfast offsite keep --address-line"},
			remedy.Remedy{Text: "if the connection keeps breaking after a theft of the kit, give that of his holdfast offsite keep --read-line; " +
				"or give the folder on his disk, carried over"})
	case errors.Is(err, remote.ErrRefused):
		return exit.WithRemedy(err, exit.NoRight, remedy.Stepf("%v; after a move, the kit must be that of a vault which has reached him, so try the old kit too", hintReadLine()))
	case errors.Is(err, remote.ErrNoBucket), errors.Is(err, remote.ErrAnswer), remote.IsAnswered(err):
		return exit.WithRemedy(err, exit.Config,
			remedy.Stepf("ask the friend what %v shows", remedy.Command{"offsite", "keep"}),
			remedy.Stepf("use another one").When("if the copy is gone"))
	case errors.Is(err, remote.ErrClock):
		return exit.WithRemedy(err, exit.Clock, health.NextForFriendClock())
	}
	return nil
}

// SpaceIn returns the space in a friend's folder that has a vault, which may be undefined. Any other address stays.
func SpaceIn(at remote.Address, vault ident.CID) (remote.Address, error) {
	if !at.IsFolder() || has(at.Folder(), layout.Ledgers) {
		return at, nil
	}
	spaces := remote.KeptIn(at.Folder())
	if len(spaces) > 1 && vault.Defined() {
		spaces = slices.DeleteFunc(spaces, func(space string) bool {
			return !has(space, layout.LedgerOf(vault)) && !has(space, layout.ShardsOf(vault))
		})
	}
	switch len(spaces) {
	case 0:
		return at, nil
	case 1:
		return remote.ParseAddress(spaces[0])
	}
	return at, exit.WithHint(fmt.Errorf("%s has several spaces", at), exit.Usage, "name one of them: "+strings.Join(spaces, ", "))
}

func has(dir, name string) bool {
	_, err := os.Stat(filepath.Join(dir, name))
	return err == nil
}
