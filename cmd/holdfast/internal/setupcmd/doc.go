// Package setupcmd is holdfast setup: a few questions, and then the steps of the other commands that are
// still missing on this machine. The rules about the kit, the operators and the job are in internal/app/setup.
package setupcmd
