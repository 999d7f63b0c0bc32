// Package oldvault knows the names that a move gives to the vaults that it has replaced on this machine. It does not
// know what they still hold. It reads only the home folder.
package oldvault
