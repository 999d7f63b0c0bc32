package replica

import (
	"strconv"

	"holdfast/internal/remedy"
	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/vault/local/statefile"
)

// Members show a full ledger only by refusing an entry, so the device notes that entry's height. The
// note ends when the lane reaches that height.
//
// SPEC: Once members refuse a backup because their ledgers are full, the vault is not safe on that device
// until one of its backups succeeds

func (rep *Replica) limitedFile() statefile.File {
	return statefile.Limited.In(rep.Home.VaultDir(rep.Profile.Name))
}

// noteLimited notes a snapshot that members' limits have kept from a quorum, and ignores other failures.
func (rep *Replica) noteLimited(e ledger.Entry, failure error) {
	if e.Kind != ledger.KindSnapshot || !poll.Limited(failure, rep.charter) {
		return
	}
	if err := rep.limitedFile().Save(strconv.AppendInt(nil, e.Height, 10)); err != nil {
		rep.Warn("the members' refusal could not be saved for %v: %v", remedy.Command{"status"}, err)
	}
}

// Limited reports whether members' limits have refused a snapshot of this device, and it has stored none since.
func (rep *Replica) Limited() bool {
	text, _, err := rep.limitedFile().Load()
	return err == nil && rep.Rights().CanAppend() && string(text) == strconv.FormatInt(rep.History.Height(rep.Device())+1, 10)
}
