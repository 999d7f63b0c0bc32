package book

import "holdfast/internal/ident"

// ChargeLogs changes what the logs of an account take. A file or a folder counts as a shard, so the vault keeps its
// place and its charters while it has any. Nothing is written: the logs are charged anew whenever the book is opened.
func (b *Book) ChargeLogs(of Account, change Usage) {
	b.mu.Lock()
	defer b.mu.Unlock()
	addTo(b.logs, of, change)
	addTo(b.vaultLogs, of.Vault, change)
	addTo(b.vaults, of.Vault, change)
	b.Changes.Report()
}

// LogsOf returns the part of UsedByVault that is logs.
func (b *Book) LogsOf(vault ident.CID) Usage {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.vaultLogs[vault]
}
