// Package devices enrols and revokes a vault's devices, and makes a machine one of them by invitation, with
// the recovery words, or with guardians' shares. Revoking a reader rotates the key through package charters.
package devices
