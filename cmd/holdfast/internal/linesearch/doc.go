// Package linesearch draws shops, their lines and their troubles from a seed, and runs every operation that moves
// data. It has only tests. They know commands, the library and what nodes report, and no code that judges a transfer.
// It stands on streettest.
package linesearch
