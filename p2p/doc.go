// Package p2p knows how programs of one network find and reach each other: a
// libp2p host with limits, streams between keys, the hello in which nodes show
// their certificates, a directory of nodes, and a DHT of the network's own. It
// does not know what travels over a stream, whom a vault trusts, or what is newest:
// everything that it learns from others is a hint until a key has signed it. It
// stands on go-libp2p and go-libp2p-kad-dht, which nothing outside p2p imports,
// and on ledger for the structures that are signed.
//
// Only TCP is spoken, with TLS 1.3 and yamux. QUIC is left out in this version: its
// transport opens sockets beside the addresses that are listed, and costs three
// times the CPU for each byte. A node that cannot be dialled is reached through other nodes,
// with circuit v2 and DCUtR. There is no multicast discovery of nodes, and no list
// of public bootstrap nodes; a router is asked to pass a port on only where that is configured.
//
// # Why one package
//
// Greeting, dialling and the DHT depend on each other through one Host: the DHT admits
// peers by their hello, and peers are found through the DHT. Parts that need only streams
// are subpackages, and so is what lies below streams: conn, admit and unixsock.
//
// # Files
//
//   - Assembly: host, config, timing, work.
//   - Connections: transport, assemble, forced, stream, handle, local, ondemand.
//   - Limits: limits, source, dialguard.
//   - Finding nodes: hello, greet, join, directory, nodes, survey, search, insist.
//   - DHT: dht, guard, records, shelf, publish, provide, hint.
//   - Addresses and NAT: addrs, ownaddrs, scope, family, ways, book, prover, dialback, mapports, beside, approach.
//   - Relays: circuitaddr, circuit, circuitproof, idle, reserve, relay, punch, punchport.
package p2p
