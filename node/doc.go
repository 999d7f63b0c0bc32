// Package node assembles a storage node from the packages below it, runs it, and reports on it:
// admin listener, status, alerts, doctor and web page. It holds no key that opens a backup: its
// import closure has no decryption code, and a test proves it. Requests arrive in shardserver and
// ledgerserver; shards leave through release.
package node
