package statuscmd

import (
	"holdfast/cmd/holdfast/internal/cli"
	"holdfast/cmd/holdfast/internal/gateways"
	"holdfast/internal/format/prose"
	"holdfast/internal/gateway/rootreceipt"
	"holdfast/ledger"
)

// verifyFile takes both kinds of receipt. Root is nil for that of a snapshot.
func verifyFile(file []byte) (shown ledger.Shown, root *gateways.RootStatement, err error) {
	if rootreceipt.Is(file) {
		s, err := rootreceipt.Verify(file)
		return s.Commit, new(gateways.StatementOf(s, file)), err
	}
	p, err := ledger.ParseProof(file)
	if err == nil {
		shown, err = p.Verify()
	}
	return shown, nil, err
}

func printRoot(a *cli.App, commit ledger.Shown, root gateways.RootStatement) {
	a.Printf("IPFS root %s: %s, %s, as stated by that device\n", root.Root, prose.Plural(int(root.Blocks), "block"), prose.FormatSize(root.Bytes))
	a.Printf("digest %s\n", root.Digest)
	for _, line := range gateways.Attested(commit) {
		a.Printf("%s\n", line)
	}
}
