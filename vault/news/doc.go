// Package news lists the events that a vault's people must hear of, with a last reminder before each
// deadline, and remembers which were seen. It prints and sends nothing.
package news
