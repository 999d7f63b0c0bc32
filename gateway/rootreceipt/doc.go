// Package rootreceipt makes and verifies the receipt of an IPFS root: the receipt of a bucket commit, with
// the committing device's statement that the root is in it. It cannot check that statement, since the commit
// is encrypted. It stands on ledger and vault/receipt.
package rootreceipt
