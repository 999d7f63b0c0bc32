package keptkit

import (
	"errors"
	"path/filepath"
	"slices"
	"strings"

	"holdfast/internal/ident"
	"holdfast/internal/system/atomicfile"
	"holdfast/internal/typed"
	"holdfast/offsite/destination"
	"holdfast/offsite/remote"
	"holdfast/store/seats"
	"holdfast/vault/local"
	"holdfast/vault/replica"
)

// This file holds which disks and copies a kit should name, and which of them the owner's paper has.

// WithPlaces returns a kit that names the disks of this machine's store, if the vault is in it, and this machine's
// off-site copies of the vault. Other copies stay in the kit, since another machine may keep them.
func WithPlaces(h local.Home, k local.Kit) local.Kit {
	if l, err := seats.Load(h.Dir); err == nil && l.Network() == k.Network {
		k.Disks = disksOf(l)
	}
	if p, err := profileOf(h, k.Vault); err == nil {
		k.Copies = withoutOutdated(union(copiesOf(h, p), k.Copies))
	}
	return k
}

func profileOf(h local.Home, id ident.CID) (local.Profile, error) {
	name, err := h.Find(id.String())
	if err != nil {
		return local.Profile{}, err
	}
	return h.Load(name)
}

func disksOf(l seats.Layout) (paths []string) {
	for _, f := range l.Folders {
		inUse := func(s seats.Seat) bool { return !s.Retired && (s.Folder == f.ID || s.Number == f.VolumeOf) }
		if slices.ContainsFunc(l.Seats[:], inUse) {
			paths = append(paths, f.Path)
		}
	}
	return paths
}

func copiesOf(h local.Home, p local.Profile) (addresses []string) {
	records, _ := destination.Open(h, p).List() // one that cannot be read has an alarm of its own
	for _, r := range records {
		addresses = append(addresses, r.Address.String())
	}
	return addresses
}

// withoutOutdated keeps the first address of each friend.
func withoutOutdated(copies []string) (current []string) {
	var seen []remote.Address
	for _, text := range copies {
		at, err := remote.ParseAddress(text)
		if err != nil || !at.IsFriend() || !slices.ContainsFunc(seen, at.SamePlace) {
			current, seen = append(current, text), append(seen, at)
		}
	}
	return current
}

func union(lists ...[]string) (all []string) {
	for _, text := range slices.Concat(lists...) {
		if text != "" && !slices.Contains(all, text) {
			all = append(all, text)
		}
	}
	return all
}

func paperNote(h local.Home, id ident.CID) string { return filepath.Join(h.Dir, "paper-"+id.Hex()) }

func onPaper(h local.Home, id ident.CID) []string {
	note, _ := typed.ReadToCopy(paperNote(h, id), fileLimit) // without it, the paper is taken to name no place
	return strings.Split(string(note), "\n")
}

// NotePaper notes that the owner's paper names the places of a kit.
func NotePaper(h local.Home, k local.Kit) error {
	if err := NoteAddresses(h, k.Vault, k.Bootstrap); err != nil {
		return err
	}
	if len(k.Disks)+len(k.Copies) == 0 {
		return nil
	}
	places := union(onPaper(h, k.Vault), k.Disks, k.Copies)
	for _, address := range k.Copies {
		places = union(places, []string{copyLabel + address})
	}
	return atomicfile.WriteOwned(paperNote(h, k.Vault), []byte(strings.Join(places, "\n")), 0o600)
}

// copyLabel begins a second line for each copy in the note, since a path alone may be a disk of the store.
const copyLabel = "copy: "

// KnownCopies returns the addresses of a vault's copies: those of first, and then those of the kits that this machine
// keeps or has seen. A friend is named once.
func KnownCopies(h local.Home, id ident.CID, first []string) []string {
	var noted []string
	for _, line := range slices.Backward(onPaper(h, id)) {
		if address, isCopy := strings.CutPrefix(line, copyLabel); isCopy {
			noted = append(noted, address)
		}
	}
	return withoutOutdated(union(first, Find(h, id).Kit.Copies, noted))
}

// NotOnPaper returns a kit without words that has the places which no paper is known to name.
func NotOnPaper(h local.Home, p local.Profile) local.Kit {
	first, _ := p.FirstCharter() // a vault without one is in no store
	k := WithPlaces(h, local.Kit{Vault: p.Vault, Network: first.Network})
	noted := onPaper(h, p.Vault)
	isNoted := func(place string) bool { return slices.Contains(noted, place) }
	k.Disks, k.Copies = slices.DeleteFunc(k.Disks, isNoted), slices.DeleteFunc(union(copiesOf(h, p), k.Copies), isNoted)
	return k
}

// AddPlaces writes the current places into the files, as Renew would, and returns those that have changed.
func (k Kept) AddPlaces() (renewed []string, _ error) {
	if len(k.Files) == 0 {
		return nil, nil
	}
	p, err := profileOf(k.home, k.Kit.Vault)
	if err != nil {
		return nil, err
	}
	chain, err := replica.KnownCharters(k.home, p)
	if err != nil {
		return nil, err
	}
	return rewrite(slices.Clone(k.Files), chain.Current(), func(kit *local.Kit) bool {
		before := kit.Text()
		*kit = WithPlaces(k.home, *kit)
		return kit.Text() != before
	})
}

// ForPrinting is AddPlaces for a page that the owner is about to print. It notes the places that the page then has.
func (k Kept) ForPrinting() error {
	if len(k.Files) == 0 {
		return nil
	}
	_, failed := k.AddPlaces()
	kit, _, err := read(k.Page())
	if err == nil {
		err = NotePaper(k.home, kit)
	}
	return errors.Join(failed, err)
}
