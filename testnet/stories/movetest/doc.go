// Package movetest plays moves out of a vault that has lost its quorum, and compaction on nodes that lack room. Real
// nodes and commands run in virtual time. It has only tests, and stands on package streettest.
package movetest
