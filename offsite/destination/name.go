package destination

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"holdfast/internal/lazy"
	"holdfast/internal/prose"
	"holdfast/internal/typed"
	"holdfast/offsite/remote"
	"holdfast/vault/local"
)

// This file holds the names of the copies at friends. A name stands for one space on this whole machine. The friend's
// machine never supplies it, so no friend can pose as another.

// ErrName is the refusal of a name.
var ErrName = errors.New("a friend cannot have that name")

const (
	defaultPrefix = "friend-"
	defaultDigits = 4
)

var (
	// nameForm cannot be taken for a flag, for an address, or for a path with a folder in it.
	nameForm = lazy.Regexp(`^[\pL\pN][\pL\pM\pN_-]{0,31}$`)
	idForm   = lazy.Regexp(`^[0-9a-f]{8,}$`)
)

// ParseName returns a friend's name in the form in which it is stored and compared.
func ParseName(text string) (string, error) {
	name := typed.Name(strings.ToLower(text))
	switch {
	case !nameForm().MatchString(name):
		return "", fmt.Errorf("%w: give one word of up to 32 letters, digits and dashes, such as ben", ErrName)
	case idForm().MatchString(name), remote.IsLine(name):
		return "", fmt.Errorf("%w: it looks like an ID or a line", ErrName)
	}
	return name, nil
}

// FriendName returns the name of a copy at a friend. It is empty for any other, and for one that was never added.
func (s Settings) FriendName() string {
	if !s.Address.IsFriend() || s.ID == "" {
		return ""
	}
	if name, err := ParseName(s.Name); err == nil {
		return name
	}
	return fmt.Sprintf("%s%.*s", defaultPrefix, defaultDigits, s.ID)
}

// Place names the destination in a sentence.
func (s Settings) Place() string {
	if s.Address.IsFriend() && s.ID == "" {
		return "your friend" + prose.Mark(s.Address.Host() != "", " ("+s.Address.Host()+")")
	}
	return s.Argument()
}

// Argument names the destination in a command on this machine.
func (s Settings) Argument() string {
	if name := s.FriendName(); name != "" {
		return name
	}
	return s.Address.String()
}

// IsCalled reports whether a text is the name of this copy at a friend.
func (s Settings) IsCalled(text string) bool {
	name, err := ParseName(text)
	return err == nil && name == s.FriendName()
}

// Known is the destinations of all vaults of a home.
type Known []Record

// KnownIn leaves out what cannot be read, which status reports.
func KnownIn(h local.Home) (all Known) {
	names, _ := h.Names() // an empty machine has none
	for _, name := range names {
		if p, err := h.Load(name); err == nil {
			records, _ := Open(h, p).List()
			all = append(all, records...)
		}
	}
	return all
}

// At returns the settings of the destination at an address. If there is none, they have only that address.
func (k Known) At(address remote.Address) Settings {
	if i := slices.IndexFunc(k, func(r Record) bool { return r.Address.SamePlace(address) }); i >= 0 {
		return k[i].Settings
	}
	return Settings{Address: address}
}

// ParseAddress is remote.ParseAddress that also reads a friend's name, and NAME@HOST:PORT for his space at another host.
func (k Known) ParseAddress(text string) (remote.Address, error) {
	name, ways, hasWays := strings.Cut(text, "@")
	i := slices.IndexFunc(k, func(r Record) bool { return r.IsCalled(name) })
	switch {
	case i < 0:
		return remote.ParseAddress(text)
	case k.hasFolder(text):
		return remote.Address{}, AlsoFolder(text)
	case k.isTaken(name, k[i].Address):
		return remote.Address{}, fmt.Errorf("several friends are called %s; give the address from the kit", k[i].FriendName())
	case hasWays:
		space, _, _ := strings.Cut(k[i].Address.String(), "@")
		return remote.ParseAddress(space + "@" + ways)
	}
	return k[i].Address, nil
}

// hasFolder reports whether a text is the path of a copy's folder. Its disk may be unplugged.
func (k Known) hasFolder(text string) bool {
	at, err := remote.ParseAddress(text)
	return err == nil && slices.ContainsFunc(k, func(r Record) bool { return r.Address.SamePlace(at) })
}

// AlsoFolder is the refusal of an argument that could mean a friend or a folder.
func AlsoFolder(text string) error {
	return fmt.Errorf("%s names a friend and a folder; for the folder, give ./%[1]s; for the friend, give the address from holdfast offsite list --verbose", text)
}

// isTaken reports whether a name is that of another space than the one at an address.
func (k Known) isTaken(name string, at remote.Address) bool {
	return slices.ContainsFunc(k, func(r Record) bool { return r.IsCalled(name) && !r.Address.SamePlace(at) })
}

// NameFor returns the Name of a copy at a friend. Without a wanted one it keeps its own, unless another copy has that.
func (k Known) NameFor(s Settings, wanted string) (string, error) {
	if wanted != "" {
		name, err := ParseName(wanted)
		if err == nil && k.isTaken(name, s.Address) {
			return "", fmt.Errorf("%w: another copy on this machine is called %s", ErrName, name)
		}
		return name, err
	}
	for digits := defaultDigits + 1; k.isTaken(s.FriendName(), s.Address) && digits <= len(s.ID); digits++ {
		s.Name = defaultPrefix + s.ID[:digits]
	}
	return s.Name, nil
}
