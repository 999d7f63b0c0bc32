// Package handover is the rule of which shard of a partial drain moves, and to which node. Stewards, members,
// the draining node's forecast and the advice of status all use it. It knows no network, no clock and no
// audits. It stands on p2p/placement, ledger/custody and internal/format/partial.
package handover
