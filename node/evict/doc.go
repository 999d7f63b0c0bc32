// Package evict lets an operator give up a vault on one node: it counts the notice, tells the members, cancels
// the notice when the vault is written to, and passes the shards through the trash. It does not know whether a
// vault is abandoned, and removes no vote and no ledger. It stands on volume and members.
package evict
