package replica

import (
	"errors"
	"os"
	"path/filepath"

	"holdfast/internal/atomicfile"
	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/ledger"
	"holdfast/vault/history"
	"holdfast/vault/local"
)

// Draft is an entry before it is certified. It is on disk before the first member
// sees it: a writer that comes back offers the same entry again, never another one
// at its height. The device's lane and the owner's each have their own.
type Draft struct {
	V     int64        `cbor:"v"`
	Entry ident.Signed `cbor:"entry"`
	Body  []byte       `cbor:"body"`
}

const (
	draftName      = "draft"
	ownerDraftName = "owner-draft"
)

// DraftPath is the file that holds a lane's entry from before its first vote until it is final.
func (rep *Replica) DraftPath(lane ident.PublicKey) string {
	name := draftName
	if lane == rep.charter.Owner {
		name = ownerDraftName
	}
	return filepath.Join(rep.Home.VaultDir(rep.Profile.Name), name)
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
	return atomicfile.WriteFile(rep.DraftPath(e.Lane), data, 0o600)
}

// readDraft returns a lane's draft; the zero value if there is none, or if it cannot be read.
func (rep *Replica) readDraft(lane ident.PublicKey) (d Draft) {
	data, err := local.ReadLimited(rep.DraftPath(lane), ledger.MaxBody+history.MaxLink)
	if errors.Is(err, os.ErrNotExist) {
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
	if err := os.Remove(path); err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	return nil
}
