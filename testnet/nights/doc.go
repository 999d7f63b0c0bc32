// Package nights has the tests and the benchmark of a database that is backed up night after night in small chunks. It
// has only tests: they run the client's library against real nodes. It stands on testnet and vault/clienttest.
package nights
