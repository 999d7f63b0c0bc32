// Package ledgerserver answers the ledger protocol for the vaults of which this node is a member.
// It decides who may ask (authorize.go) and gives out votes (vote.go) only while the volume that
// records them is present. The voting rules and their locks are in ledger/member.
package ledgerserver
