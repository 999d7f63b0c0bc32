package followrpc

import (
	"context"
	"errors"
	"reflect"
	"slices"
	"strings"
	"testing"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/p2p/rpc"
	"holdfast/p2p/rpc/pipenet"
)

// fixed answers always the same.
type fixed struct {
	told    Admissions
	due     []DueStep
	refusal error
}

func (f fixed) Admissions(context.Context, bool) Admissions              { return f.told }
func (f fixed) Prepare(context.Context, ident.PublicKey, Progress) error { return f.refusal }
func (f fixed) Changed(ident.PublicKey)                                  {}
func (f fixed) Leave(context.Context, ident.CID, ident.Signed) error     { return f.refusal }

func (f fixed) Due(ident.CID) []DueStep { return f.due }

func serve(t *testing.T, b Backend) (Client, ident.PublicKey) {
	net := pipenet.New()
	asker, node := net.Host(ledgertest.Key("asker").Public()), net.Host(ledgertest.Key("node").Public())
	t.Cleanup(asker.Close)
	t.Cleanup(node.Close)
	Serve(node, b)
	return Client{Opener: asker}, node.Key()
}

func sample() Admissions {
	cafe := ledgertest.NewMember("cafe").Server()
	return Admissions{
		Admitted: []ledger.Server{cafe}, Expelled: []ident.PublicKey{cafe.Operator},
		Circles: []Circle{{Endorsers: []ledger.Server{cafe}, Quorum: 1, Vaults: 2}},
	}
}

func TestAdmissionsArriveOnlyIfWellFormed(t *testing.T) {
	client, node := serve(t, fixed{told: sample()})
	if got, err := client.Admissions(t.Context(), node, true); err != nil || !reflect.DeepEqual(got, sample()) {
		t.Errorf("%+v, %v", got, err)
	}
	for name, spoil := range map[string]func(*Admissions){
		"long name": func(a *Admissions) { a.Circles[0].Endorsers[0].Name = strings.Repeat("x", 1000) },
		"no quorum": func(a *Admissions) { a.Circles[0].Quorum = 0 },
		"no vaults": func(a *Admissions) { a.Circles[0].Vaults = -1 },
	} {
		told := sample()
		spoil(&told)
		client, node := serve(t, fixed{told: told})
		if _, err := client.Admissions(t.Context(), node, true); !errors.Is(err, rpc.ErrProtocol) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestDueStepsArriveOnlyIfWellFormed(t *testing.T) {
	step := DueStep{Kind: ledger.StepDrop, Operator: ledgertest.Key("out").Public(), Obstacle: ledger.AwaitsTrash, Until: 7, Vaults: 2}
	client, node := serve(t, fixed{due: []DueStep{step}})
	if got, err := client.Due(t.Context(), node, ident.CID{}); err != nil || !slices.Equal(got, []DueStep{step}) {
		t.Errorf("%+v, %v", got, err)
	}
	for name, due := range map[string][]DueStep{
		"long kind": {{Kind: ledger.StepKind(strings.Repeat("x", 1000)), Operator: step.Operator, Vaults: 1}},
		"no time":   {{Operator: step.Operator, Until: -1, Vaults: 1}},
		"no vaults": {{Operator: step.Operator}},
		"too many":  slices.Repeat([]DueStep{step}, MaxDue+1),
	} {
		client, node := serve(t, fixed{due: due})
		if _, err := client.Due(t.Context(), node, ident.CID{}); !errors.Is(err, rpc.ErrProtocol) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestRefusalsKeepTheirMeaning(t *testing.T) {
	for _, want := range []error{nil, ErrNoLedger, ErrPulling, ErrUnwilling, ErrNotKept} {
		client, node := serve(t, fixed{refusal: want})
		if err := client.Prepare(t.Context(), node, Progress{Vault: ident.SumDagCBOR(nil), Charter: 1}); !errors.Is(err, want) {
			t.Errorf("%v instead of %v", err, want)
		}
	}
}

// What a client accepts can be encoded again, which the overview of admissions relies on.
func FuzzAdmissions(f *testing.F) {
	f.Add(wire.MustEncode(sample()))
	f.Fuzz(func(t *testing.T, p []byte) {
		var a Admissions
		if wire.Decode(p, &a) != nil || !a.valid() {
			return
		}
		if _, err := wire.Encode(a); err != nil {
			t.Error(err)
		}
	})
}
