// Package space says why a vault's segments are still stored, and what takes the disks of this machine's store. It does
// not know what a segment contains, and frees nothing. It stands on vault/segments, and on the figures of the store's seats.
package space
