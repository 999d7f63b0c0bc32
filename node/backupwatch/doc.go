// Package backupwatch judges whether each participant of a closed network still backs up, and keeps the alarms for
// those that have fallen silent. It knows only the times in this node's own ledgers: it asks no other node, and
// cannot tell whether a backup is good, or whether an older vault is still needed. It stands on ledger/member
// and p2p/network.
package backupwatch
