// Package policy holds what an operator can change while the node runs: which operators are
// admitted, which vaults are taken with what quota, whether the node drains or is away, and which
// certificate it shows. All of it is read from files in the node's folder, through settings and
// identity. It gives verdicts; shardserver and ledgerserver enforce them.
package policy
