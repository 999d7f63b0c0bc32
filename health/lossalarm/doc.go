// Package lossalarm words the concerns about sudden losses, snapshots that were made elsewhere, and dropped locked
// versions. It judges nothing and sends nothing. It stands on packages loss, concern and vault.
package lossalarm
