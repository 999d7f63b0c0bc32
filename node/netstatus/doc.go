// Package netstatus has the verdict on a network, which network status and the pages share. It asks
// no node, and stands on census and backupwatch.
package netstatus
