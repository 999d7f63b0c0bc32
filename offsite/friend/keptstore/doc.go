// Package keptstore holds the versions of one kept copy as files, and enforces their locks and their quota. The files
// say what exists; a database adds locks and hashes, and a file that it does not know counts as locked.
// The package knows no keys and no network, and stands on the names of layout and backupdir.
package keptstore
