// Package longpast says which states of a vault are held for months and years, and reads that setting from the charters.
// It also keeps what a trustee expects. It makes no hold, and does not know what a state contains.
// It stands on ledger and vault/catalog.
package longpast
