// Package claimsearch draws a store, friends, off-site copies and faults from a seed, and checks what the commands say
// against what a recovery brings back. It has only tests. They know exit codes, JSON and text, and no code that decides
// a claim. It stands on root, real nodes and bg.Rounds.
package claimsearch
