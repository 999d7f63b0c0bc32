// Package restic reads a restic repository of version 1 or 2 in a local folder, by restic's
// published format, and imports its snapshots into a vault. It authenticates every byte that it
// uses, and never writes to the repository or locks it. It stands on vault for commits and on
// snapshot for trees.
package restic
