// Package compact finds segments that are mostly unused, and replaces the snapshots that keep them by equal
// ones that do not. It deletes nothing: it only says which snapshots may go. It stands on a vault's Session
// and on package carry.
package compact
