// Package tabletest has a table.Store in memory, and the conformance suite that every Store must pass.
// It knows nothing of buckets or nodes, and stands on package table alone.
package tabletest
