// Package oldvault knows the names that a move gives to the vaults that it has replaced on this machine, where jobs write
// until then, and when an old vault may be given up. It carries nothing, and asks no node. It stands on the moves' notes and
// the records of the off-site copies.
package oldvault
