// Package relocate moves a node to another folder or machine, with its keys, votes and shards. It knows nothing of
// services, of ssh or of other nodes: its two ends talk over any stream. It stands on identity, settings
// and linkguard.
//
// SPEC: A vote key runs in one place, with all its promises.
//
// Three rules keep that true after a crash at any step:
//
//   - The old folder is sealed before its votes are read, and stays sealed once its keys have left (seal.go).
//   - The keys leave for one new folder only, which the old folder notes first (send.go).
//   - The new folder keeps keys and votes under other names until it has compared itself with the old one (open.go).
package relocate
