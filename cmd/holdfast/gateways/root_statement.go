package gateways

import (
	"holdfast/gateway/rootreceipt"
	"holdfast/ledger"
)

// RootStatement is what a device has signed about an IPFS root. No operator attests it.
type RootStatement struct {
	Root   string `json:"root"`   // the root's CID
	Blocks int64  `json:"blocks"` // below the root
	Bytes  int64  `json:"bytes"`  // their size
	Digest string `json:"digest"` // 0x and the SHA-256 of the receipt's file
}

// StatementOf returns the statement of a verified file.
func StatementOf(s rootreceipt.Shown, file []byte) RootStatement {
	return RootStatement{s.Statement.Root, s.Statement.Blocks, s.Statement.Bytes, rootreceipt.Digest(file)}
}

// Attested says who attests what in the receipt of a root.
func Attested(commit ledger.Shown) []string {
	held := "all encrypted data that it needs"
	if !commit.Whole {
		held = "the encrypted data that it added; the root may lie in earlier data, for which this file has no holder's signature"
	}
	return []string{
		"the operators attest the commit, its time, and that they had received " + held,
		"only the owner's device attests that the root is in that commit, since operators cannot read it",
		"a receipt does not keep the data, and does not show that it still exists",
	}
}
