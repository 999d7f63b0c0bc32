// Package nodehost knows where a machine keeps its node, and as which service it runs it, with or without the
// Debian package. It does not know what is in a node's folder. It stands on timer.
package nodehost
