// Package order is how the owner of every seat of a store ends waiting times: by a signed file in each seat's folder.
// It knows that file and when it counts, and not what a member or a holder then does. It stands on ledger.
package order
