// Package successions is the model of how one charter follows another, by the owner's key or by a mandate of the
// members. It has no code besides its tests, and takes from package ledger only the rules of a lane and of starts.
// Signatures, disks and networks are not here: what is signed is a fact, and a lying member signs everything.
//
// A seeded search plays a single succession message by message. docs/contributing/ledger-model.md lists its properties.
package successions
