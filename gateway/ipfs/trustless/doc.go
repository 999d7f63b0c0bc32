// Package trustless speaks the protocol of IPFS's trustless gateways: it serves the blocks of published
// roots, and fetches from configured gateways. It serves no web pages, and stands on packages ipfs and dag.
package trustless
