// Package progress shows how far a command is: as bars, as lines in a pipe, or as JSON.
package progress
