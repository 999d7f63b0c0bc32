// Package backupdir recognizes the folders that hold backups: a store, a node's volume, an off-site copy and a friend's
// space. It knows which of their entries are holdfast's own, and whether this machine writes there. It does not know
// what those entries hold, and stands on the formats of the markers.
//
// It also names the files of a copy that a friend's machine keeps. That folder is an off-site copy whose further
// versions lie in volumes of their own.
package backupdir
