//go:build slow

package nodecmd

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/wire"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/node/drain"
)

// A script that wipes the node after node drain must stop here.
func TestUnconfirmedDrainIsNoSuccess(t *testing.T) {
	t.Parallel()
	for _, asJSON := range []bool{false, true} {
		var out strings.Builder
		d := drain.Status{Receipt: "drain.json", Unconfirmed: 2, Waits: "what to do"}
		got := exit.Explain(endUnconfirmed((&cli.App{Out: &out, Err: &out, JSON: asJSON}), d))
		if got.Exit != exit.CannotStop || got.Hint.String() != d.Waits || !strings.Contains(out.String(), d.Receipt) || strings.Contains(out.String(), "safe") {
			t.Errorf("%+v after %q", got, out.String())
		}
	}
}

// So must one that checks the receipt first.
func TestUnconfirmedReceiptIsNoSuccess(t *testing.T) {
	t.Parallel()
	m := ledgertest.NewMember("drained")
	cert, err := ledger.VerifyNodeCertificate(m.Certificate)
	signed, err2 := wire.Encode(m.Certificate)
	if err := errors.Join(err, err2); err != nil {
		t.Fatal(err)
	}
	r := drain.Receipt{V: 1, Node: cert.Node.String(), Operator: cert.Operator.String(), Network: cert.Network, Certificate: signed}
	path := filepath.Join(t.TempDir(), "drain.json")
	for _, r.Unconfirmed = range []int64{0, 2} {
		text, err := json.Marshal(r)
		if err := errors.Join(err, os.WriteFile(path, text, 0o600)); err != nil {
			t.Fatal(err)
		}
		for _, asJSON := range []bool{false, true} {
			var out strings.Builder
			err := verifyDrain((&cli.App{Out: &out, Err: &out, JSON: asJSON}), path)
			if (err == nil) != (r.Unconfirmed == 0) || err != nil && exit.Explain(err).Exit != exit.CannotStop || !strings.Contains(out.String(), r.Node) {
				t.Errorf("%d unconfirmed: %v after %q", r.Unconfirmed, err, out.String())
			}
		}
	}
}
