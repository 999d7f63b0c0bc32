// Package network knows who takes part in a closed network: the signed records of
// docs/spec/network.md, the list that they form, and when a removal is final. It does no I/O, reads
// no clock, and knows nothing of vaults but their owners' keys. It stands on ledger for node
// certificates.
package network
