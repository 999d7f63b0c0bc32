// Package setupcmd is holdfast setup: a few questions, and then the steps of the other commands that are
// still missing on this machine. The rules about the kit, the operators and the job are in app/setup.
// It is also holdfast vault move, which puts the same questions about its new vault; its rules are in app/move.
package setupcmd
