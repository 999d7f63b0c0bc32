// Package follow knows what a closed network's list makes due in a vault's charter, and which change to
// propose for it. It signs nothing and has no rule of its own about what may pass: the ledger's rules judge
// every step. It stands on vault, network and pass.
package follow
