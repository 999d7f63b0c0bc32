// Package snapshot is the format of a backup of files: nodes, tree objects, the signed
// snapshot, and the rules by which it left things out. It reads, walks and copies trees.
// It does not know where chunks are kept, how they are encrypted, what a ledger is, or
// who runs it: content goes into a Sink and comes out of a Source. The bytes are those
// of docs/spec/format.md, section 5.
//
// Package archiver turns files into trees, and package restorer turns trees into files.
// Neither imports the other. Both tell their progress with this package's Event and
// Counters, and reach the disk through package filesys.
//
// # Files
//
//   - Format: snapshot, node*, content*, extent, directory, dirreader*, dirwriter.
//   - What a backup covers: exclude*, omitted, scope*, tags.
//   - Reading without restoring: walk, dump, tar, zip.
//   - Visiting what many snapshots share once: once*, memo, reuse.
//   - Copying trees: copytree*, build.
//   - Progress: progress, reporter, holes.
package snapshot
