// Package ringfile is a cache of byte strings in one file of a bounded size, where new entries overwrite the oldest.
// It never flushes and checks no content, so its user verifies all that it returns. It stands on diskspace.
package ringfile
