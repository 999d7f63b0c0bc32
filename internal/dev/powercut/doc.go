// Package powercut shows tests what a power cut leaves on a disk. It records the writes, the changes
// of names and the flushes in a folder, and then rebuilds that folder as of any step, without what was
// not flushed. It does not know what the files mean, and no program imports it. It stands on FUSE,
// so it needs Linux and root.
//
// The disk promises only what POSIX does, which is less than ext4 does:
//
//   - Flushing a file saves its content and size, but not its name.
//   - Flushing a folder saves its entries, but not its own name.
//   - A rename between two folders needs both flushed, the destination first.
//
// Modes, owners and modification times are never lost. Extended attributes and special files always are.
// FUSE does not report sync(2) and syncfs(2), so they save nothing.
package powercut
