//go:build slow

package policy_test

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/system/atomicfile"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/node/identity"
	"holdfast/node/nodeconfig"
	"holdfast/node/nodetest"
	"holdfast/node/policy"
	"holdfast/p2p"
	"holdfast/p2p/shardrpc"
)

// office is a node's folder whose operator gives orders while it runs.
type office struct {
	dir     string
	clock   time.Time
	orders  *policy.Policy
	told    int
	renewed []ident.Signed
}

func newOffice(t *testing.T, edit func(*nodeconfig.Config)) *office {
	t.Helper()
	o := &office{dir: t.TempDir(), clock: ledgertest.Start()}
	nodetest.Init(t, o.dir)
	c, err := nodeconfig.ReadConfig(o.dir)
	must(t, err)
	if edit != nil {
		edit(&c)
	}
	keys, err := identity.ReadKeys(o.dir)
	must(t, err)
	o.orders, err = policy.Load(o.dir, c, keys, func() time.Time { return o.clock }, slog.New(slog.DiscardHandler))
	must(t, err)
	o.orders.Announce = func(context.Context) error { o.told++; return nil }
	o.orders.Renew = func(s ident.Signed) error { o.renewed = append(o.renewed, s); return nil }
	return o
}

func (o *office) look(t *testing.T) {
	t.Helper()
	must(t, o.orders.Reload(t.Context()))
}

// SPEC: allow.toml overrides a grant, and a grant overrides node.toml.
func TestQuotaOfAVault(t *testing.T) {
	t.Parallel()
	o := newOffice(t, func(c *nodeconfig.Config) { c.Vaults, c.VaultQuota = nodeconfig.VaultsListed, 5 })
	refused := func(vault ident.CID) bool {
		_, err := o.orders.Quota(vault)
		return errors.Is(err, shardrpc.ErrForbidden)
	}
	if !refused(nodetest.VaultA) || !refused(nodetest.VaultB) {
		t.Fatal("a vault that nobody has listed is taken")
	}
	text, err := policy.SignGrantFile(ledgertest.Key("operator"), ledger.VaultGrant{Vault: nodetest.VaultA, Quota: 70, Issued: 1000})
	must(t, err)
	path := filepath.Join(t.TempDir(), "grant")
	must(t, os.WriteFile(path, text, 0o600))
	_, err = policy.InstallGrant(o.dir, path)
	must(t, err)
	o.look(t)
	if q, err := o.orders.Quota(nodetest.VaultA); q != 70 || err != nil || !refused(nodetest.VaultB) {
		t.Errorf("granted: %d, %v", q, err)
	}
	must(t, policy.Allow(o.dir, policy.Allowance{Vault: nodetest.VaultA, Quota: 60, Until: o.clock.Add(time.Hour)}))
	must(t, policy.Allow(o.dir, policy.Allowance{Vault: nodetest.VaultB}))
	o.look(t)
	if q, err := o.orders.Quota(nodetest.VaultA); q != 60 || err != nil {
		t.Errorf("allowed: %d, %v", q, err)
	}
	if q, err := o.orders.Quota(nodetest.VaultB); q != 0 || err != nil {
		t.Errorf("allowed without a quota: %d, %v", q, err)
	}
	o.clock = o.clock.Add(2 * time.Hour)
	if !refused(nodetest.VaultA) {
		t.Error("taken after the end")
	}
	must(t, policy.Disallow(o.dir, nodetest.VaultA))
	o.look(t)
	if q, err := o.orders.Quota(nodetest.VaultA); q != 70 || err != nil {
		t.Errorf("off the list, the grant counts: %d, %v", q, err)
	}
	must(t, policy.Drain(o.dir, o.clock))
	o.look(t)
	if _, err := o.orders.Quota(nodetest.VaultB); !errors.Is(err, shardrpc.ErrFull) {
		t.Error("a node that drains takes:", err)
	}
}

// Of two grants the later counts; a forged one, and one by another operator, are refused
// by name, and what was read before still counts.
func TestGrants(t *testing.T) {
	t.Parallel()
	o := newOffice(t, nil)
	give := func(operator string, g ledger.VaultGrant) error {
		text, err := policy.SignGrantFile(ledgertest.Key(operator), g)
		must(t, err)
		path := filepath.Join(t.TempDir(), "grant")
		must(t, os.WriteFile(path, text, 0o600))
		_, err = policy.InstallGrant(o.dir, path)
		return err
	}
	must(t, give("operator", ledger.VaultGrant{Vault: nodetest.VaultA, Quota: 2, Issued: 2000}))
	if err := give("operator", ledger.VaultGrant{Vault: nodetest.VaultA, Quota: 1, Issued: 1000}); !errors.Is(err, policy.ErrGrant) {
		t.Error("an earlier one, which would not count:", err)
	}
	// Every year another one, and no heap of them; one that was put there by hand counts.
	for year := range 3 {
		must(t, give("operator", ledger.VaultGrant{Vault: nodetest.VaultB, Quota: 1, Issued: int64(3000 + year)}))
	}
	if files, err := os.ReadDir(filepath.Join(o.dir, policy.GrantsName)); err != nil || len(files) != 2 {
		t.Errorf("%d files, %v", len(files), err)
	}
	early, err := policy.SignGrantFile(ledgertest.Key("operator"), ledger.VaultGrant{Vault: nodetest.VaultA, Quota: 7, Issued: 1500})
	must(t, err)
	must(t, os.WriteFile(filepath.Join(o.dir, policy.GrantsName, "early.grant"), early, 0o600))
	if err := give("another", ledger.VaultGrant{Vault: nodetest.VaultA, Issued: 9000}); !errors.Is(err, policy.ErrGrant) {
		t.Error("another operator's:", err)
	}
	o.look(t)
	if q, _ := o.orders.Quota(nodetest.VaultA); q != 2 {
		t.Errorf("quota %d", q)
	}
	must(t, os.WriteFile(filepath.Join(o.dir, policy.GrantsName, "x.grant"), []byte("garbage"), 0o600))
	o.look(t)
	if q, _ := o.orders.Quota(nodetest.VaultA); q != 2 || len(o.orders.Errors()) != 1 || !errors.Is(o.orders.Errors()[0], policy.ErrGrant) {
		t.Errorf("quota %d, %v", q, o.orders.Errors())
	}
}

// An absence is told when it begins and when it ends by itself, and draining until it is
// taken back.
func TestIntent(t *testing.T) {
	t.Parallel()
	o := newOffice(t, nil)
	o.look(t)
	if state, _ := o.orders.Announced(); state != p2p.Serving || o.told != 0 {
		t.Fatalf("%q, told %d times", state, o.told)
	}
	must(t, policy.Drain(o.dir, o.clock))
	o.look(t)
	must(t, policy.Pause(o.dir, o.clock.Add(time.Hour), "a new fan", o.clock))
	o.look(t)
	if state, until := o.orders.Announced(); state != p2p.Away || !until.Equal(o.clock.Add(time.Hour)) || o.told != 2 {
		t.Errorf("%q until %v, told %d times", state, until, o.told)
	}
	if away := o.orders.Intent().Away; away.Reason != "a new fan" {
		t.Errorf("%+v", away)
	}
	o.clock = o.clock.Add(time.Hour)
	o.look(t)
	if state, _ := o.orders.Announced(); state != p2p.Draining || o.told != 3 {
		t.Errorf("%q after the absence, told %d times", state, o.told)
	}
	must(t, policy.Pause(o.dir, o.clock.Add(time.Hour), "", o.clock))
	must(t, policy.Resume(o.dir))
	must(t, policy.CancelDrain(o.dir))
	o.look(t)
	if state, _ := o.orders.Announced(); state != p2p.Serving || o.told != 4 || !o.orders.TakesShards() {
		t.Errorf("%q at the end, told %d times", state, o.told)
	}
	for name, err := range map[string]error{
		"past":     policy.Pause(o.dir, o.clock.Add(-time.Second), "", o.clock),
		"now":      policy.Pause(o.dir, o.clock, "", o.clock),
		"too long": policy.Pause(o.dir, o.clock.Add(p2p.MaxAway+time.Second), "", o.clock),
	} {
		if !errors.Is(err, policy.ErrAway) {
			t.Errorf("%s: %v", name, err)
		}
	}
	for _, reason := range []string{"a\nb", strings.Repeat("x", ledger.MaxReason+1)} {
		if err := policy.Pause(o.dir, o.clock.Add(time.Hour), reason, o.clock); !errors.Is(err, policy.ErrReason) {
			t.Errorf("%.10q: %v", reason, err)
		}
	}
	if err := policy.Pause(t.TempDir(), o.clock.Add(time.Hour), "", o.clock); !errors.Is(err, nodeconfig.ErrNoNode) {
		t.Error("no node:", err)
	}
	must(t, os.WriteFile(filepath.Join(o.dir, policy.IntentName), []byte("{"), 0o600))
	o.look(t)
	if state, _ := o.orders.Announced(); state != p2p.Serving || len(o.orders.Errors()) != 1 {
		t.Errorf("%q by a damaged file, %v", state, o.orders.Errors())
	}
}

// The next certificate is shown without a restart; one that is older, or by another
// operator, is not.
func TestCertificateWhileRunning(t *testing.T) {
	t.Parallel()
	o := newOffice(t, nil)
	certify := func(operator string, serial int64, zone string) {
		k, err := identity.ReadKeys(o.dir)
		must(t, err)
		signed, err := ledger.SignNodeCertificate(ledgertest.Key(operator), ledger.NodeCertificate{
			Network: "test-net", Zone: zone, Name: "example", Node: k.Node.Public(), Vote: k.Vote.Public(), Serial: serial,
			Issued: ledger.Millis(o.clock), Expires: ledger.Millis(o.clock.Add(time.Hour)),
		})
		must(t, err)
		must(t, atomicfile.WriteOwned(filepath.Join(o.dir, identity.CertificateName), nodetest.Encode(t, signed), 0o600))
	}
	certify("operator", 2, "rack 2")
	o.look(t)
	if c := o.orders.Certificate(); c.Serial != 2 || c.Zone != "rack 2" || len(o.renewed) != 1 {
		t.Errorf("%+v, renewed %d times", c, len(o.renewed))
	}
	for name, put := range map[string]func(){
		"older":              func() { certify("operator", 1, "rack 3") },
		"another operator's": func() { certify("another", 9, "rack 3") },
	} {
		put()
		if err := o.orders.Reload(t.Context()); !errors.Is(err, identity.ErrCertificateFile) {
			t.Errorf("%s: %v", name, err)
		}
	}
	if c := o.orders.Certificate(); c.Serial != 2 || len(o.renewed) != 1 {
		t.Errorf("%+v, renewed %d times", c, len(o.renewed))
	}
	// One that cannot be shown yet, as where a clock is wrong, is an alert until it is.
	take := o.orders.Renew
	o.orders.Renew = func(ident.Signed) error { return ledger.ErrExpired }
	certify("operator", 3, "rack 3")
	for try, want := range []error{ledger.ErrExpired, nil} {
		if err := o.orders.Reload(t.Context()); !errors.Is(err, want) || len(o.orders.Errors()) != 1 {
			t.Errorf("try %d: %v; troubles %v", try, err, o.orders.Errors())
		}
	}
	o.orders.Renew = take
	o.look(t)
	if c := o.orders.Certificate(); c.Serial != 3 || len(o.orders.Errors()) != 0 {
		t.Errorf("%+v; troubles %v", c, o.orders.Errors())
	}
}
