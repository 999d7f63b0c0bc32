//go:build slow

package marginrpc

import (
	"context"
	"testing"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/ledger/ledgertest"
	"holdfast/p2p/rpc/pipenet"
	"holdfast/placement/margin"
)

func TestALiarNeitherHidesNorInventsALoss(t *testing.T) {
	t.Parallel()
	whole := margin.Report{Margin: margin.Margin{BackupsStopAfter: 2, DataGoneAfter: 4}, Level: margin.Whole}
	low := margin.Report{Margin: margin.Margin{BackupsStopAfter: 1, DataGoneAfter: 3}, Level: margin.Critical, Mend: margin.Follow}
	for _, c := range []struct {
		said []margin.Report
		want margin.Report
	}{
		{[]margin.Report{low, whole, whole, whole}, whole},
		{[]margin.Report{whole, low, low}, low},
		{[]margin.Report{whole, low}, low},
		{nil, margin.Report{}},
	} {
		if got := Median(c.said); got != c.want {
			t.Errorf("of %#v: %#v", c.said, got)
		}
	}
}

func TestOnlyMembersThatKnowTheVaultCount(t *testing.T) {
	t.Parallel()
	ch, net := ledgertest.NewVault("shop", 4).Charter, pipenet.New()
	want := margin.Report{Margin: margin.Margin{BackupsStopAfter: 0, DataGoneAfter: 1}, Level: margin.Critical, Mend: margin.Move}
	for i, failure := range []error{nil, ErrUnknown, ErrUnknown} { // the fourth is down
		node := net.Host(ch.Members[i].Node)
		t.Cleanup(func() { node.Close() })
		Serve(node, func(context.Context, ident.CID) (margin.Report, error) { return want, failure })
	}
	guardian := net.Host(ledgertest.Key("anna").Public())
	defer guardian.Close()
	if got := Ask(t.Context(), guardian, ch); got != want {
		t.Errorf("%#v", got)
	}
}

func FuzzAnswer(f *testing.F) {
	for _, a := range []answer{
		{0, 1, 3, margin.Critical, margin.Follow, ""}, {0, 1 << 20, 3, margin.Whole, "", ""}, {0, 1, 3, "fine", "", ""}, {0, 1, 3, margin.Reduced, "rm -r", ""},
	} {
		encoded, err := wire.Encode(a)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(encoded)
	}
	f.Fuzz(func(t *testing.T, encoded []byte) {
		var a answer
		if wire.Decode(encoded, &a) != nil {
			return
		}
		r, err := a.report()
		isKnown := r.Level == margin.Whole || r.Level.NeedsPerson()
		isSound := isKnown && r.BackupsStopAfter >= 0 && r.BackupsStopAfter <= mostLosses && r.Mend.Command().BeginsWithCommand()
		if err == nil && !isSound {
			t.Fatalf("accepted %#v", r)
		}
	})
}
