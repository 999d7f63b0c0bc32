// Package join founds a closed network or redeems an invitation, and then saves the list in the new
// node's folder and the pass in HOLDFAST_HOME. It does not make a node's keys, folder or service: its
// caller does. It stands on keeper and pass.
package join
