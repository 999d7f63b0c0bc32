// Package announce prints a vault's news and the state of its jobs beside the output of other commands, and turns a
// concern into an exit code. The sentences come from newstext and health.
package announce
