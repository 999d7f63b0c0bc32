// Package partial is what a node announces while it drains in part: which of its shards it offers to
// others. It does not know who may take them (placement does). It stands on ident.
package partial
