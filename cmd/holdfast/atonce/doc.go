// Package atonce is --now: how the owner of every seat of a store deletes, or changes the vault's rules, without waiting.
// It shows what goes, asks, places the order, and names the next command that frees space.
// What an order may end is decided by the seats: see node/order.
package atonce
