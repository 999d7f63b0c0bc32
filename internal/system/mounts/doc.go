// Package mounts tells which disk holds a folder, and whether a folder is a mount point that lacks its disk. It
// knows nothing of what is stored there. It stands on the system's calls and tables.
package mounts
