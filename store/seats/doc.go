// Package seats knows how one person's store is described: the zone that marks a seat's machine and disk, and the
// layout that says which folder holds which seat. It does not know how a node is made or run. It stands on JSON files.
package seats
