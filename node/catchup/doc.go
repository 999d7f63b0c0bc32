// Package catchup fetches from a vault's members what this node has missed: entries, releases,
// undos, requests and moved shards for a member, and revoked devices for a holder without a
// ledger. Everything is verified before it is kept. It stands on members and volume, and votes for
// no entry.
package catchup
