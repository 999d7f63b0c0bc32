//go:build slow

package marginrpc

import (
	"testing"

	"holdfast/internal/margin"
	"holdfast/internal/wire"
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
		if got := median(c.said); got != c.want {
			t.Errorf("of %#v: %#v", c.said, got)
		}
	}
}

func FuzzAnswer(f *testing.F) {
	for _, a := range []answer{{1, 3, margin.Critical, margin.Follow}, {1 << 20, 3, margin.Whole, ""}, {1, 3, "fine", ""}, {1, 3, margin.Reduced, "rm -r"}} {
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
		isSound := isKnown && r.BackupsStopAfter >= 0 && r.BackupsStopAfter <= mostLosses && r.Mend.Command()[:9] == "holdfast "
		if err == nil && !isSound {
			t.Fatalf("accepted %#v", r)
		}
	})
}
