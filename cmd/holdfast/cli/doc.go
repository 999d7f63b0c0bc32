// Package cli holds what every command has at hand: the streams, the shared flags, text and JSON output, prompts,
// and the way to open a vault. It knows no command.
//
// It also keeps the program's heap within a tight memory budget, and warns of too little memory.
package cli
