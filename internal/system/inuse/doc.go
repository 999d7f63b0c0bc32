// Package inuse tells how programs use a file: whether one has mapped it for writing, whether it belongs to a database
// that is in use, and whether this process may hold locks on it that closing it would end. It knows nothing of backups.
// It stands on the system's tables of processes and descriptors.
package inuse
