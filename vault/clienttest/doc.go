// Package clienttest gives tests a merchant's machine with a vault on a network of nodes in the same process.
// Its helpers end the test when a step fails, unless they return an error. It stands on vault and testnet.
package clienttest
