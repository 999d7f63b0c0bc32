// Package holdings is the one calculation behind every claim about a vault's safety. It knows what each disk, machine
// and off-site copy holds, how that is known, and what room each node has. From that it answers what survives a loss,
// what can be repaired from where, and what a deletion would end.
//
// It asks no node, reads no file and has no words for people. It stands on ledger/custody and placement.
package holdings
