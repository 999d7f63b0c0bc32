// Package access reads the flags and secrets with which a command reaches a vault without being one of its devices:
// the words, shares, a guardian's key and pointers.
package access
