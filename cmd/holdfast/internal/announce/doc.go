// Package announce prints a vault's news beside the output of other commands. The sentences come from newstext.
package announce
