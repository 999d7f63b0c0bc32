// Package branch tells apart the histories in a set of certified entries. A copy has several after the vault's members
// were set back together, or after an intruder has used their keys. The package reads no file, decrypts nothing, and
// cannot tell whose a branch is. It stands on ledger.
package branch
