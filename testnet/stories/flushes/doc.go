// Package flushes cuts the power at every step of writing keys, the kit and a machine's small records. It has
// only tests, which share one program because each of their subjects links libp2p. It stands on package powercut.
package flushes
