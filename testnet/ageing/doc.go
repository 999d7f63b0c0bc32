// Package ageing measures whether the cost of commands follows what a vault keeps, or what once happened
// in it. It has only tests: they age a vault on four real nodes under an injected clock, and run the
// client's library against it. It stands on testnet and ledger/ledgertest.
package ageing
