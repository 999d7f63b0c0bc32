// Package diagnosis finds out why a command has failed, from the state of its vault and of the folders of a store, and
// chooses the next steps: a disk to plug in, a copy to read, a way on for a vault without a quorum. It changes nothing,
// prints nothing, and knows no flags or exit codes. It stands on health/situation and vault.
package diagnosis
