// Package margin counts after how many more losses a vault's backups stop and its data is gone, and judges whether that
// needs a person. It does not know how a loss was found: owners and nodes bring their own findings. It stands on
// ledger and custody.
package margin
