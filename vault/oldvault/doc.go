// Package oldvault knows the names that a move gives to the vaults that it has replaced on this machine, where jobs write
// until then, and what the new vault lacks of an old one. It carries nothing, and asks no node. It stands on the moves' notes and lists of entries.
package oldvault
