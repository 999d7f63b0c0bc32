// Package ipfs keeps IPFS blocks, pins and published roots as objects of a reserved bucket. A root that it
// has pinned or published has all its blocks in the table. It knows neither HTTP nor libp2p, and stands on
// packages bucket and dag.
package ipfs
