// Package relays knows which nodes depend on which relays, and what the failure of a relay cuts off. It does
// not know shards or votes: its callers count those. It stands on p2p.
package relays
