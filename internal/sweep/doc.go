// Package sweep goes through more keys than fit into memory, in several passes over their source. It does
// not know where the keys come from, and stands on the standard library alone.
package sweep
