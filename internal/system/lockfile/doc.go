// Package lockfile has the locks between processes whose file is made by the first that needs it. It does not
// know what a lock guards. It stands on package flock, and creates the file through package linkguard,
// because flock would create it wherever a link leads.
package lockfile
