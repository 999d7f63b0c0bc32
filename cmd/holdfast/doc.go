// Command holdfast keeps backups on many independent operators' disks, so that no
// server, no administrator, and no minority of either can destroy them.
//
// This package reads flags, calls the packages below, prints their results as text or JSON, and
// chooses the exit code. Rules about data and safety belong in vault, node and ledger. It is large
// because it has about 100 commands, each with help and two forms of output. It is one package
// because the commands share the app type and use each other's printers.
//
// A command is in the file of its name: backup.go, node_drain.go for "node drain". Further files
// with the same prefix hold its parts, such as restore_print.go. The exceptions and the shared files:
//
//	claim.go                   what recover and vault join share: getting a profile with the recovery words
//	put.go                     put and get
//	guardian_opine.go          guardian requests, approve, veto and undo
//	release_speak.go           release approve, veto and undo
//	checkpoint.go, unread.go   what backup reports about checkpoints and unreadable files
//	guardians.go, shares.go    guardians' files, and the lines about guardians
//	verdict.go, freshness.go,
//	evidence.go, law.go        the sentences of status, check, whatif and backup about safety
//
//	main.go, app.go,
//	commands.go                signals, global flags and the command tree
//	home.go                    finding and opening this machine's vaults
//	flags.go, emptyflags.go,
//	size.go, line.go           flag values: durations, sizes and rate limits
//	reading.go, replace.go     files that flags name: addresses, kits, keys and certificates
//	output.go, visible.go,
//	text.go, progress*.go      text and JSON output, escaping of untrusted text, progress bars
//	exit.go, causes.go,
//	node_causes.go             exit codes, and the hint for each error
//	memory.go                  garbage collector settings
//
// The scripts in testdata/script run the commands against real node processes.
package main
