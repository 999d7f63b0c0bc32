// Package pointer writes and finds a signed list of node addresses that a vault's owner publishes in
// DNS or at a URL. It names no vault and no key, and decides nothing: whatever nodes it leads to must
// prove the vault's history like any others.
package pointer
