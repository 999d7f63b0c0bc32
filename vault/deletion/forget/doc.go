// Package forget applies a keep policy to a vault's snapshots and decides which to ask for now, which later,
// and which not again after a veto. It deletes nothing: package requests asks the members.
package forget
