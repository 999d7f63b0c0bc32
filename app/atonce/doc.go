// Package atonce is how the owner of every seat of a store deletes, frees space, or changes the vault's rules, without
// waiting. It finds what goes and what must stay, has it confirmed, places the order, and names the next command that
// frees space. It prints nothing and knows no exit codes: it emits events. What an order may end is decided by the
// seats: see node/order.
package atonce
