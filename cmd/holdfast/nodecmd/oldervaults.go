package nodecmd

import (
	"cmp"
	"context"
	"slices"

	"holdfast/node"
	"holdfast/node/backupwatch"
)

// vaultRows are the rows of network status by vault ID. They say whose a vault is, and which of that participant's has the newest backup.
type vaultRows map[string]backupwatch.Row

// askVaultRows returns none in an open network, and if the node does not answer.
func askVaultRows(ctx context.Context, dir string) vaultRows {
	status, _ := node.Ask(ctx, dir) // the commands work without them
	rows := vaultRows{}
	for _, r := range status.Backups.Rows() {
		if r.ID != "" {
			rows[r.ID] = r
		}
	}
	return rows
}

// newestOf returns the participant's vault with the newest backup, if the given one is older.
func (rows vaultRows) newestOf(vault string) (newest backupwatch.Vault, isOlder bool) {
	if r := rows[vault]; r.Older {
		return r.Owner.Vaults[0], true
	}
	return newest, false
}

// olderBelowNewest moves each older vault below its participant's newest. The others are sorted by ID.
func (rows vaultRows) olderBelowNewest(lines []usageMessage) {
	group := func(m usageMessage) string {
		newest, _ := rows.newestOf(m.Vault)
		return cmp.Or(newest.ID, m.Vault)
	}
	slices.SortStableFunc(lines, func(a, b usageMessage) int {
		return cmp.Or(cmp.Compare(group(a), group(b)), rows[b.Vault].LastBackup.Compare(rows[a.Vault].LastBackup))
	})
}
