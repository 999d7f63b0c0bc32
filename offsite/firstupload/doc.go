// Package firstupload holds the signed note with which a first upload to an off-site copy begins. A copy gets its
// snapshots oldest first, so only the note tells a reader that newer ones were still to come. The package does not know
// which snapshots a run chooses, and stands on ledger and remote.
package firstupload
