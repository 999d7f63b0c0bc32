package rootreceipt

import (
	"context"
	"fmt"
	"slices"

	"holdfast/ledger"
	"holdfast/vault/catalog"
	"holdfast/vault/receipt"
	"holdfast/vault/replica"
	"holdfast/vault/replica/history"
)

// A receipt covers the earlier commits only while that keeps it small.
const (
	mostEntries = 256
	mostBytes   = 1 << 20
)

// Issue signs a statement about a commit of this device, and returns the file. The caller answers for the
// statement, and has synced since the commit. If brief, only the commit's new segments are covered.
func Issue(ctx context.Context, rep *replica.Replica, s Statement, brief bool) ([]byte, error) {
	lane := rep.History.Lanes[rep.Device()]
	i := slices.IndexFunc(lane, func(l history.Link) bool { return l.CID == s.Entry })
	if i < 0 {
		return nil, fmt.Errorf("make receipt: the members do not show commit %.8s of this device", s.Entry.Hex())
	}
	commit := catalog.Snapshot{Link: lane[i]}
	issue := func(brief bool) (file []byte, err error) {
		var p ledger.Proof
		if p, err = receipt.New(rep).Issue(ctx, commit, brief); err == nil {
			file, err = encode(p, s, rep.Profile.Device, rep.Vault())
		}
		if err == nil {
			_, err = Verify(file)
		}
		return file, err
	}
	if !brief && writersEntries(rep.History) <= mostEntries {
		if file, err := issue(false); err == nil && len(file) <= mostBytes { // a failure that counts recurs below
			return file, nil
		}
	}
	return issue(true)
}

// writersEntries counts the entries of all lanes that a bucket commit can refer to.
func writersEntries(h *history.History) (n int) {
	for _, lane := range h.Lanes {
		if slices.ContainsFunc(lane, history.Link.IsBucketCommit) {
			n += len(lane)
		}
	}
	return n
}
