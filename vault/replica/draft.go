package replica

import (
	"errors"
	"os"

	"holdfast/internal/ident"
	"holdfast/internal/system/linkguard"
	"holdfast/internal/wire"
	"holdfast/ledger"
	"holdfast/vault/local/statefile"
)

// Draft is an entry before it is certified. It is on disk before the first member
// sees it: a writer that comes back offers the same entry again, never another one
// at its height. The device's lane and the owner's each have their own.
type Draft struct {
	V     int64        `cbor:"v"`
	Entry ident.Signed `cbor:"entry"`
	Body  []byte       `cbor:"body"`
}

// DraftPath is the file that holds a lane's entry from before its first vote until it is final.
func (rep *Replica) DraftPath(lane ident.PublicKey) string { return rep.draftFile(lane).Path }

func (rep *Replica) draftFile(lane ident.PublicKey) statefile.File {
	kind := statefile.Draft
	if lane == rep.charter.Owner {
		kind = statefile.OwnerDraft
	}
	return kind.In(rep.Home.VaultDir(rep.Profile.Name))
}

// KeepDraft writes a draft. What is left to do for the entry before it, the removal
// of its own draft among that, is done first.
func (rep *Replica) KeepDraft(d Draft) error {
	rep.Flush()
	e, err := ledger.ParseEntry(d.Entry)
	if err != nil {
		return err
	}
	data, err := wire.Encode(d)
	if err != nil {
		return err
	}
	rep.noteSigned(e)
	return rep.draftFile(e.Lane).Save(data)
}

// readDraft returns a lane's draft; the zero value if there is none, or if it cannot be read.
func (rep *Replica) readDraft(lane ident.PublicKey) (d Draft) {
	data, found, err := rep.draftFile(lane).Load()
	if !found {
		return Draft{}
	}
	if err == nil {
		err = wire.Decode(data, &d)
	}
	if err != nil {
		rep.Warn("the draft of an interrupted run is damaged and was dropped: %v", err)
		return Draft{}
	}
	return d
}

// Drafted returns the entry of a lane's draft; the zero value if none can be read.
func (rep *Replica) Drafted(lane ident.PublicKey) ledger.Entry {
	e, _ := ledger.VerifyEntry(rep.readDraft(lane).Entry)
	return e
}

// DropDraft removes a lane's draft, if there is one.
func (rep *Replica) DropDraft(lane ident.PublicKey) error { return removeDraft(rep.DraftPath(lane)) }

func removeDraft(path string) error {
	if err := linkguard.Remove(path); err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	return nil
}
