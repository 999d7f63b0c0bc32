// Package backupwatch judges whether each participant of a closed network still backs up, and keeps the alarms for
// those that have fallen silent. Alarms rest only on the times in this node's own ledgers. It asks no other node, and
// cannot tell whether a backup is good, or whether an older vault is still needed. It stands on ledger/member
// and p2p/network.
package backupwatch
