//go:build slow

package shardserver_test

import (
	"bytes"
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/node/nodeconfig"
	"holdfast/node/nodetest"
	"holdfast/p2p/network"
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

// A gateway has died with an open log, and the other seats give copies until the node refuses one.
func TestCopiesLeaveRoomForTheGateway(t *testing.T) {
	t.Parallel()
	const room, row = 10 << 20, 1 << 20
	for name, limited := range map[string]func(t *testing.T) *nodetest.Bench{
		"capacity": func(t *testing.T) *nodetest.Bench { return nodetest.NewSizedBench(t, 4, room) },
		"merchant's quota": func(t *testing.T) *nodetest.Bench {
			st, pass := newStreet(t, nodetest.Capacity, 0), ledgertest.Key("merchant")
			request, err := network.SignMerchantRequest(st.list.ID(), pass, "merchant")
			must(t, err)
			st.list, err = st.list.Admit(network.Speaker{Operator: st.Me.Operator.Public(), Node: st.Me.Node}, request, room, st.Clock.Now())
			must(t, err)
			b := st.newVault("merchant")
			claim, err := network.SignClaim(st.list.ID(), pass.Public(), pass, b.Vault.Owner)
			must(t, err)
			st.list, err = st.list.WithClaim(claim)
			must(t, err)
			return b
		},
		"vault's quota": func(t *testing.T) *nodetest.Bench {
			b := nodetest.NewBench(t, 4)
			b.Shelf.Policy = nodetest.Policy(t, nodeconfig.Config{VaultQuota: room}, b.Clock.Now)
			return b
		},
	} {
		t.Run(name, func(t *testing.T) {
			b, ctx := limited(t), t.Context()
			g, own := b.Gateway("device", ledger.Full), make([]byte, row)
			must(t, g.Append(ctx, g.Log(1), 0, own))
			giver, shown := b.Dial(b.Vault.Members[1].Node.Public()), shardrpc.Credential{Charter: b.Vault.Signed}
			var copies [][]byte
			var err error
			for err == nil {
				data := bytes.Repeat([]byte{byte(1 + len(copies))}, row)
				err = giver.Handover(ctx, b.Keys.Cert.Node, b.Vault.ID(), shown, g.Log(1), data)
				if err == nil {
					copies = append(copies, data)
				}
			}
			wantErr(t, "the last copy", err, logs.ErrFull)
			if len(copies) < 3 {
				t.Fatalf("only %d copies are taken", len(copies))
			}
			commit := func(n logs.Name, data []byte) {
				c, segment := nodetest.Closing(t, data, ".")
				must(t, g.Close(ctx, n, c))
				b.CoverLogs(segment.CID)
			}

			// The gateway restarts, and writes.
			must(t, g.Fence(ctx, g.Lane, 1, ident.Signed{}))
			commit(g.Log(1), own)
			next := logs.Name{Lane: g.Lane, Epoch: 2, Number: 2}
			must(t, g.Append(ctx, next, 0, own[:row/2]))
			commit(next, own[:row/2])

			// It sweeps.
			for _, data := range copies {
				n := g.Log(1)
				n.Copy = logs.CopyOf(ident.SumRaw(data).Hash())
				commit(n, data)
			}
			if left := b.Stores().Logs.Uncovered(b.Vault.ID()); len(left) > 0 {
				t.Errorf("after the sweep: %+v", left)
			}
		})
	}
}
