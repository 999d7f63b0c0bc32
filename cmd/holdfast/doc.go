// Command holdfast keeps backups on many independent operators' disks, so that no
// server, no administrator, and no minority of either can destroy them.
//
// The packages in internal read flags, call the library, print its results as text or JSON, and choose the
// exit code. Rules about data and safety belong in vault, node and ledger.
//
// The scripts in testdata/script run the commands against real node processes.
//
// Package root builds the tree of commands, and alone executes a command line. Each package whose name ends in cmd has
// one group of commands, and the others have what several of them share. One command that runs another gets its
// function from root, since no command's package imports another's.
package main
