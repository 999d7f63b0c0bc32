// Package receipt makes offline proofs: who holds a snapshot, and a signed checkpoint of this device's lane
// for outside witnesses. It opens nothing that is sealed. Packages ledger and ledger/witness verify them.
package receipt
