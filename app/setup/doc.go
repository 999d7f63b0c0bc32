// Package setup holds the rules of a machine's first set-up: which operators it is offered, where its
// kit may lie, how a creation that was cut off goes on, and which job is missing. It asks and prints
// nothing, and installs no timer. It stands on vault, vault/jobs and the closed network's pass.
package setup
