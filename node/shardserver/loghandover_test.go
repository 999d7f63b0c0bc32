//go:build slow

package shardserver_test

import (
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/node/nodetest"
	"holdfast/p2p/shardrpc"
	"holdfast/store/logs"
)

func TestWhoseStatementsAMemberTakes(t *testing.T) {
	t.Parallel()
	b, ctx := nodetest.NewBench(t, 4), t.Context()
	log := b.Gateway("device", ledger.Full).Log(1)
	bringer, signer, stranger := b.Vault.Members[1], b.Vault.Members[2], ledgertest.NewMember("stranger")
	give := func(node ident.PrivateKey, certificate ident.Signed) error {
		stated := logs.Stated(logs.File{Name: log, Size: 6}, []byte("record"))
		name, file, err := logs.SignStatement(node, b.Vault.ID(), logs.Statement{Lane: log.Lane, Epoch: 1, Certificate: certificate, Files: []logs.StatedFile{stated}})
		must(t, err)
		return b.Dial(bringer.Node.Public()).Handover(ctx, b.Keys.Cert.Node, b.Vault.ID(), shardrpc.Credential{Charter: b.Vault.Signed}, name, file)
	}
	wantErr(t, "an invented operator", give(stranger.Node, stranger.Certificate), shardrpc.ErrForbidden)
	wantErr(t, "another node's certificate", give(bringer.Node, signer.Certificate), shardrpc.ErrBadRequest)
	must(t, give(signer.Node, signer.Certificate))
	if all := b.Stores().Logs.Statements(ctx, b.Vault.ID()); len(all) != 1 || all[0].Operator != signer.Operator.Public() {
		t.Errorf("stored: %+v", all)
	}
}
