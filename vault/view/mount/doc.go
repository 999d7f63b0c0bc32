// Package mount serves a tree.Tree as a read-only FUSE file system on Linux and macOS. It does not
// know how snapshots are chosen or read. It stands on vault/view/tree and go-fuse.
package mount
