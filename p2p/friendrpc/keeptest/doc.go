// Package keeptest has a friend in memory, and a network of pipes to it, for tests under testing/synctest. It does not know
// disks, layouts or doubted clocks. It stands on friendrpc.
package keeptest
