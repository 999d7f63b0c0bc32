package custody_test

import (
	"testing"

	"holdfast/ledger"
	"holdfast/ledger/custody"
	"holdfast/ledger/ledgertest"
)

func TestOperatorsThatNameNoZoneAreApart(t *testing.T) {
	a, b := ledgertest.Key("a").Public(), ledgertest.Key("b").Public()
	for _, c := range []struct {
		x, y custody.Holder
		same bool
	}{
		{custody.Holder{Operator: a, Zone: "default"}, custody.Holder{Operator: b, Zone: "default"}, false},
		{custody.Holder{Operator: a, Zone: "default"}, custody.Holder{Operator: a, Zone: "Default"}, true},
		{custody.Holder{Operator: a, Zone: "North"}, custody.Holder{Operator: b, Zone: "north"}, true},
		{custody.Holder{Operator: a, Zone: "north"}, custody.Holder{Operator: a, Zone: "default"}, false},
	} {
		if same := ledger.ZoneOf(c.x.Operator, c.x.Zone) == ledger.ZoneOf(c.y.Operator, c.y.Zone); same != c.same {
			t.Errorf("%+v: compared as the same zone: %v", c, same)
		}
		if !c.x.InZone(c.x.ZoneName()) || !c.x.InZone(c.x.Zone) || c.y.InZone(c.x.ZoneName()) != c.same {
			t.Errorf("%+v: the name %q means other holders", c, c.x.ZoneName())
		}
	}
}
