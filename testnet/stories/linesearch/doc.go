// Package linesearch draws shops, their lines and their troubles from a seed, and runs every operation that moves
// data. It also plays the loss of two of five shops. It has only tests.
// They know commands, the library and what nodes report, and no code that judges a transfer.
// It stands on streettest.
package linesearch
