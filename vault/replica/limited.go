package replica

import (
	"path/filepath"
	"strconv"

	"holdfast/internal/atomicfile"
	"holdfast/ledger"
	"holdfast/vault/local"
	"holdfast/vault/poll"
)

// Members show a full ledger only by refusing an entry, so the device notes that entry's height. The
// note ends when the lane reaches that height.
//
// SPEC: Once members refuse a backup because their ledgers are full, the vault is not safe on that device
// until one of its backups succeeds

func (rep *Replica) limitedPath() string {
	return filepath.Join(rep.Home.VaultDir(rep.Profile.Name), "limited")
}

// noteLimited notes a snapshot that members' limits have kept from a quorum, and ignores other failures.
func (rep *Replica) noteLimited(e ledger.Entry, failure error) {
	if e.Kind != ledger.KindSnapshot || !poll.Limited(failure, rep.charter) {
		return
	}
	if err := atomicfile.WriteFile(rep.limitedPath(), strconv.AppendInt(nil, e.Height, 10), 0o600); err != nil {
		rep.Warn("the members' refusal could not be saved for holdfast status: %v", err)
	}
}

// Limited reports whether members' limits have refused a snapshot of this device, and it has stored none since.
func (rep *Replica) Limited() bool {
	const digits = 20
	text, err := local.ReadLimited(rep.limitedPath(), digits)
	return err == nil && rep.Rights().CanAppend() && string(text) == strconv.FormatInt(rep.History.Height(rep.Device())+1, 10)
}
