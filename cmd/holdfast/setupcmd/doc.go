// Package setupcmd is holdfast setup: its flags, questions, words and exit codes, and the steps that other commands do.
// The plan and its rules are in app/setup, which also writes the kit and the jobs.
// It is also holdfast vault move, which puts the same questions about its new vault; its rules are in app/move.
package setupcmd
