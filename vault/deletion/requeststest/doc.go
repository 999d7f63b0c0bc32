// Package requeststest provides real member stores without a network, with guardians and a clock that a
// test moves.
package requeststest
