// Package statustext prints the state of jobs, and turns a concern into an exit code, for the commands that share these.
package statustext
