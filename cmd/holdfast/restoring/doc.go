// Package restoring has the flags, the progress and the report of a restore, for each command that restores files.
package restoring
