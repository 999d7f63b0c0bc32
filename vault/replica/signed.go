package replica

import (
	"bytes"
	"encoding/hex"
	"errors"
	"os"

	"holdfast/internal/ident"
	"holdfast/internal/system/linkguard"
	"holdfast/ledger"
	"holdfast/vault/local/statefile"
	"holdfast/vault/replica/history"
)

// This file holds the rule of which entries of its own lane a device believes. Whoever has copied its
// keys can claim chunks there that were never stored, and an append device cannot read them to find out.
//
// SPEC: A backup reuses only what this machine has signed itself.

const signedSize = 16 // bytes of a hash that a line names

// signedFile names these entries. Each name follows a line break, so that a torn one spoils no other.
// What is damaged is stored again.
func (rep *Replica) signedFile() statefile.File {
	return statefile.Signed.In(rep.Home.VaultDir(rep.Profile.Name))
}

func signedLine(entry ident.CID) string { return entry.Hex()[:2*signedSize] }

// noteSigned adds a device's entry to the file, before it leaves this machine. If that fails, its data
// is stored once more.
func (rep *Replica) noteSigned(e ledger.Entry) {
	if !e.Kind.OfDevice() {
		return
	}
	if err := rep.CountAsSigned(e.CID()); err != nil && !errors.Is(err, os.ErrNotExist) {
		rep.Warn("cannot save that this machine made the snapshot, so the next backup may send its data again: %v", err)
	}
}

// FindForeign has nothing built on entries but those of this device's lane that this machine has signed. The
// index may still hold the claims of one that has left the lane, if the cache lost it before it was replaced.
// Without the file, as before the first backup of this version, the lane so far counts as this machine's.
func (rep *Replica) FindForeign() {
	text, found, err := rep.signedFile().Load()
	if err != nil {
		rep.Warn("cannot tell which snapshots this machine has made; all of this device's count: %v", err)
	}
	if err != nil || !found {
		text = rep.beginSigned()
	}
	rep.signed = rep.signedBy(text)
	rep.Index.SetSigned(rep.signed)
	if head, ok := rep.History.Head(rep.Device()); ok && rep.IsForeign(head.CID) && head.CID != rep.toldForeign {
		rep.toldForeign = head.CID
		rep.Warn("%s %.8s has this device's key, but this machine has no record of making it, and does not reuse its data; "+
			"if the key may be stolen, revoke the device", head.Entry.Kind, head.CID.Hex())
	}
}

// signedBy says for the entries of this device's lane whether the file's text names them. It leaves out
// signed snapshots that are deleted and unread: nothing is built on them, and they are not foreign.
func (rep *Replica) signedBy(text []byte) map[ident.CID]bool {
	var lines [][signedSize]byte
	for line := range bytes.SplitSeq(text, []byte("\n")) {
		var name [signedSize]byte
		if len(line) != 2*signedSize {
			continue
		}
		if _, err := hex.Decode(name[:], line); err == nil {
			lines = append(lines, name)
		}
	}
	var places map[[signedSize]byte]int // made when a line is not in its place
	signed, links, next := map[ident.CID]bool{}, rep.History.Lanes[rep.Device()], 0
	for i := range links {
		id := links[i].CID
		hash := id.Hash()
		name := [signedSize]byte(hash[:])
		at, found := next, next < len(lines) && lines[next] == name
		if !found && places == nil {
			places = make(map[[signedSize]byte]int, len(lines))
			for j, line := range lines {
				places[line] = j
			}
		}
		if !found {
			at, found = places[name]
		}
		if found {
			next = at + 1
		}
		if !found || !rep.Releases.IsForgotten(id) || rep.History.IsRead(id) {
			signed[id] = found
		}
	}
	return signed
}

// beginSigned writes the file anew, and returns its text.
func (rep *Replica) beginSigned() (text []byte) {
	for _, l := range rep.History.Lanes[rep.Device()] {
		text = append(text, "\n"+signedLine(l.CID)...)
	}
	if err := rep.signedFile().Save(text); err != nil {
		rep.Warn("cannot save which snapshots this machine has made: %v", err)
	}
	return text
}

// MadeElsewhere returns the entries with data in this device's lane that this machine has not signed and that are not
// deleted, oldest first. Unlike FindForeign it changes nothing, so it may run beside a backup. Without the file there are none.
func (rep *Replica) MadeElsewhere() (foreign []history.Link, err error) {
	text, found, err := rep.signedFile().Load()
	if err != nil || !found {
		return nil, err
	}
	signed := rep.signedBy(text)
	for _, l := range rep.History.Lanes[rep.Device()] {
		if here, known := signed[l.CID]; known && !here && l.Entry.Kind == ledger.KindSnapshot && !rep.Releases.IsForgotten(l.CID) {
			foreign = append(foreign, l)
		}
	}
	return foreign, nil
}

// CountAsSigned lets entries count as made by this machine from now on.
func (rep *Replica) CountAsSigned(entries ...ident.CID) error {
	var text []byte
	for _, id := range entries {
		text = append(text, "\n"+signedLine(id)...)
	}
	f, err := linkguard.OpenFile(rep.signedFile().Path, os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return err
	}
	_, err = f.Write(text)
	return errors.Join(err, f.Sync(), f.Close())
}

// IsForeign reports whether FindForeign has found an entry that this machine has not signed.
func (rep *Replica) IsForeign(entry ident.CID) bool {
	signed, found := rep.signed[entry]
	return found && !signed
}
