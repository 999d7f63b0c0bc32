// Package destination keeps what this machine knows of a vault's off-site copies: where each is, its key, how far
// it has come, and what needs a person. It uses no network and reads no copy; package offsite does. It stands on
// vault/local and on the addresses of package remote.
package destination
