// Package crowd measures networks at the sizes that docs/concepts/sizing.md names: many vaults on a few nodes,
// and one vault on many nodes. It has only benchmarks, which run the shipped program as nodes and the library
// as clients. It stands on testnet, and reads CPU time and memory as Linux reports them.
package crowd
