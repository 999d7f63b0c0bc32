package setup

import (
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/recovery/resume"
	"holdfast/recovery/settings"
	"holdfast/vault/local"
)

func TestInheritedTerms(t *testing.T) {
	key := func(n byte) ident.PublicKey { return ident.NewPrivateKey([32]byte{n}).Public() }
	shop, till, gateway, laptop := key(1), key(2), key(3), key(4)
	grants := map[ident.PublicKey]Terms{shop: {ledger.Append, 5}, till: {ledger.Append, 9}, gateway: {ledger.Gateway, 7}, laptop: {ledger.Full, 0}}
	lost := func(device ident.PublicKey, isGone bool) resume.Lost {
		l := resume.Lost{Machine: settings.Machine{Device: device}, Replaced: isGone}
		if device != gateway {
			l.Sources = []settings.Source{{Paths: []string{"/srv"}}}
		}
		return l
	}
	for name, c := range map[string]struct {
		machines  []resume.Lost
		recovered bool
		writer    ident.PublicKey
		want      Terms
	}{
		"a further machine":        {machines: []resume.Lost{lost(shop, false)}},
		"a recovered machine":      {machines: []resume.Lost{lost(shop, false), lost(till, false)}, recovered: true, want: Terms{ledger.Append, 9}},
		"one of them has no quota": {machines: []resume.Lost{lost(laptop, true), lost(shop, true)}, want: Terms{ledger.Full, 0}},
		"the other stays in use":   {machines: []resume.Lost{lost(laptop, false), lost(shop, true)}, recovered: true, want: Terms{ledger.Append, 5}},
		"the gateway is gone too":  {machines: []resume.Lost{lost(shop, true), lost(gateway, true)}, writer: gateway, want: Terms{ledger.Gateway, 7}},
		"it has another successor": {machines: []resume.Lost{lost(shop, true), lost(gateway, true)}, writer: key(5), want: Terms{ledger.Append, 5}},
		"of an earlier vault":      {machines: []resume.Lost{lost(key(6), true)}, recovered: true},
	} {
		p := &Plan{Home: local.Home{Dir: t.TempDir()}, WasReader: c.recovered, Enrolling: true, grants: grants, bucketWriter: c.writer}
		p.Name = "shop"
		if err := p.Successor().Book().Update(func(r *resume.Record) { r.Machines = c.machines }); err != nil {
			t.Fatal(err)
		}
		if got, _ := p.Inherited(); got != c.want {
			t.Errorf("%s: %v, not %v", name, got, c.want)
		}
	}
}
