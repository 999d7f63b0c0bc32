// Package movetest plays moves out of a vault that has lost its quorum, with real nodes and commands in virtual time.
// It has only tests, and stands on package streettest.
package movetest
