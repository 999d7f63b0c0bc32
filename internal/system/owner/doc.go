// Package owner knows to whom belongs what root makes in a folder of somebody else: to that
// somebody, so that a service goes on after a command that was typed with sudo. It does not know
// what is in a file. It stands on the owners of the file system, and does nothing where there
// are none, or where the program is not run by root.
package owner
