// Package sites knows whether a vault's data survives the loss of each zone, and whether its layout would allow that.
// It asks no node, and decides no verdict: status and can-stop give it what they have found, and only warn. It stands
// on ledger and ledger/custody.
package sites
