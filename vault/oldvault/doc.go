// Package oldvault knows the names that a move gives to the vaults that it has replaced on this machine, where jobs write
// until then, what the new vault lacks of an old one, and whether that is in danger. It carries nothing, and words no alarm.
// It stands on the moves' notes and lists of entries, and on replica.
package oldvault
