// Package snapshot knows trees: how a file system becomes nodes, tree objects and
// a signed snapshot, and how these become files again, inside one folder and
// nowhere else. It does not know where chunks are kept, how they are encrypted,
// what a ledger is, or who runs it: content goes into a Sink and comes out of a
// Source. It stands on internal/wire, internal/ident, the names of seal, chunker, os.Root
// and golang.org/x/sys; the bytes are those of docs/spec/format.md, section 5.
//
// # Why one package
//
// Archiver and Restorer share the unexported tree codec and the file system layer, which
// needs small files for each operating system. A split would have to export both.
//
// # Files
//
//   - Format: snapshot, node*, content, directory, dirreader, dirwriter.
//   - Backup: archive*, sources, previous, settled, pending*, partial, stream*, exclude*.
//   - Restore: restore*, place, disk, copies, verify.
//   - Reading without restoring: walk, dump, tar, measure.
//   - File system layer: folder, stat*, mode*, mount_*, extent*, xattr_*, system_*.
package snapshot
