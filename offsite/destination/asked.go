package destination

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"time"

	"holdfast/internal/prose"
	"holdfast/internal/system/linkguard"
	"holdfast/offsite/remote"
	"holdfast/vault/local"
)

const askedFile = "asked"

// FurtherFlag is the gateway's flag that sets Asked.Further.
const FurtherFlag = "offsite-further-vault"

// Asked is a copy that a gateway was started with, and that could not be added yet. A vault has at most one.
type Asked struct {
	Address remote.Address `json:"address"`
	KeyFile string         `json:"key_file,omitzero"` // empty if the key comes from the environment
	Line    string         `json:"line,omitzero"`     // of a friend; it is secret until it is redeemed
	NoLocks bool           `json:"no_locks,omitzero"`
	Failure string         `json:"failure,omitzero"` // of the last attempt
	Since   time.Time      `json:"since"`

	Further bool   `json:"further,omitzero"`  // the owner means this vault to lie beside others there
	Earlier bool   `json:"earlier,omitzero"`  // another vault was found there, so the copy waits for the owner
	WayBack string `json:"way_back,omitzero"` // the command that fills the store from that vault
}

// HintEarlier is the next step where an earlier vault was found.
func (a Asked) HintEarlier() string {
	return "if a further vault is meant, start with --" + FurtherFlag + "; to bring the data back, stop the gateway and run: " + a.WayBack
}

// AskedOf returns the copy that is still to be added to the vault of a name.
func AskedOf(h local.Home, name string) (_ Asked, found bool, _ error) {
	return Book{dir: filepath.Join(Dir(h), name)}.Asked()
}

// Asked returns the copy that is still to be added. One that has been added since, in whatever way, does not count.
func (b Book) Asked() (a Asked, found bool, _ error) {
	path := b.path(askedFile, "")
	text, err := local.ReadLimited(path, recordLimit)
	if errors.Is(err, fs.ErrNotExist) {
		return a, false, nil
	}
	if err != nil {
		return a, false, err
	}
	if json.Unmarshal(text, &a) != nil || a.Address == (remote.Address{}) {
		return a, false, fmt.Errorf("%s is damaged; remove it, and start the gateway with --offsite again", path)
	}
	known, _ := b.List() // one that cannot be read is added anew
	return a, !slices.ContainsFunc(known, func(r Record) bool { return r.Address.SamePlace(a.Address) }), nil
}

// Ask notes a copy that is to be added, in place of any other. It survives a crash.
func (b Book) Ask(a Asked) error {
	text, err := json.MarshalIndent(a, "", "  ")
	if err != nil {
		return err
	}
	return b.write(askedFile, "", append(text, '\n'))
}

// Settle forgets that the copy at an address was asked for, if it was.
func (b Book) Settle(at remote.Address) error {
	if a, _, _ := b.Asked(); !a.Address.SamePlace(at) { // a damaged note stays, and is an alarm
		return nil
	}
	if err := linkguard.Remove(b.path(askedFile, "")); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// NoteNotAdded gives the alarm about a copy that is still to be added its cause.
func (b Book) NoteNotAdded(cause error) error {
	const maxCause = 400
	asked, found, err := b.Asked()
	if !found {
		return err
	}
	asked.Failure = prose.Cut(prose.OneLine(cause.Error()), maxCause)
	return b.Ask(asked)
}
