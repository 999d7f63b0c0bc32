//go:build slow

package setupcmd_test

import (
	"crypto/rand"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"holdfast/cmd/holdfast/cli"
	"holdfast/internal/dev/effort"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/testnet/stories/shoptest"
	"holdfast/vault"
	"holdfast/vault/devices"
	"holdfast/vault/local"
)

// heirs is a vault whose machine "old" has backed up a folder. The machine "office" has made the vault.
type heirs struct {
	*shoptest.Shop
	kit, files string
}

// newHeirs joins the old machine with some flags.
func newHeirs(t *testing.T, join ...string) heirs {
	effort.Slow(t)
	s := heirs{Shop: shoptest.New(t)}
	s.kit, s.files = s.Path("heirs-kit.txt"), s.Path("uploads")
	s.On("office")
	s.Run(0, "vault", "create", "heirs", "--device", "office", "--bootstrap", strings.Join(s.Net.Bootstrap(), ","), "--kit", s.kit, "--expiry-after", "90d", "--yes")
	s.fill(time.Now().AddDate(-1, 0, 0))
	s.On("old")
	s.Run(0, append([]string{"vault", "join", "--device", "old", "--phrase-file", s.kit}, join...)...)
	s.Run(0, "backup", s.files)
	s.On("new")
	return s
}

func (s heirs) fill(at time.Time) {
	s.Must(os.MkdirAll(s.files, 0o700))
	for i := range 200 {
		file := s.Path("uploads", fmt.Sprint(i))
		s.Must(os.WriteFile(file, []byte(strings.Repeat(rand.Text(), 40)), 0o600))
		s.Must(os.Chtimes(file, at, at))
	}
}

func (s heirs) recover() { s.Run(0, "recover", "--phrase-file", s.kit, "--target", s.Path("back")) }

func (s heirs) setup(code int, more ...string) string {
	s.Helper()
	out, errs := s.Run(code, append([]string{"setup", "--yes", "--no-schedule", "--no-notify", "--no-dumps"}, more...)...)
	return out + errs
}

func (heirs) home() local.Home {
	return local.Home{Dir: os.Getenv(cli.EnvHome), Cache: os.Getenv(cli.EnvCache)}
}

func (s heirs) open() *vault.Session {
	v, err := vault.Open(s.Context(), s.home(), "heirs", local.Options{})
	s.Must(err)
	return v
}

// has checks the ledger's grant of this machine.
func (s heirs) has(rights ledger.Rights, hasQuota bool) {
	s.Helper()
	v := s.open()
	defer v.Close()
	_, err := v.Replica.Sync(s.Context())
	s.Must(err)
	g := v.Replica.History.Grants[v.Replica.Device()]
	if g.Rights != rights || (g.Quota > 0) != hasQuota {
		s.Fatalf("the grant has the rights %s and the quota %d", g.Rights, g.Quota)
	}
	old, err := v.Replica.FindDevice("old")
	s.Must(err)
	if hasQuota && g.Quota != old.Grant.Quota {
		s.Errorf("the quota is %d, and was %d", g.Quota, old.Grant.Quota)
	}
}

// keepsNothing looks for what the machine's keys still open, and shows its widest grant to the nodes.
func (s heirs) keepsNothing() {
	v := s.open()
	defer v.Close()
	rep := v.Replica
	if len(rep.Profile.Identities) > 0 {
		s.Error("the profile has identities")
	}
	_, err := rep.Sync(s.Context())
	s.Must(err)
	var wide ident.Signed
	sealed := 0
	for _, l := range rep.History.Lanes[rep.Charter().Owner] {
		if l.Entry.Kind != ledger.KindEnrol {
			continue
		}
		body, err := rep.Body(s.Context(), l)
		s.Must(err)
		b, err := ledger.ParseEnrolBody(body)
		s.Must(err)
		g, err := ledger.ReadGrant(b.Grant)
		s.Must(err)
		if g.Device == rep.Device() && g.Rights == ledger.Full {
			wide = b.Grant
			sealed += len(b.Sealed)
		}
		if _, ids, _ := local.OpenKeys(b.Sealed, rep.Profile.Index); len(ids) > 0 {
			s.Errorf("the machine opens identities in an enrolment of %s", g.Name)
		}
	}
	if sealed == 0 {
		s.Fatal("no change of the key has sealed identities to the full grant")
	}

	// The nodes tell only a reader what another device uses.
	old, err := rep.FindDevice("old")
	s.Must(err)
	rep.Profile.Grant = wide
	s.Must(rep.Home.Save(rep.Profile))
	s.Must(v.Close())
	v = s.open()
	defer v.Close()
	for _, m := range v.Replica.Charter().Members {
		if _, err := v.Replica.Holder(m.Node).Info(s.Context(), old.Grant.Device); err == nil {
			s.Errorf("node %s accepts the earlier grant", m.Name)
		}
	}
}

func TestReplacementOfAnAppendMachineKeepsNothing(t *testing.T) {
	s := newHeirs(t, "--rights", "append", "--quota", "400MB")
	s.recover()
	leftOver := s.home().CacheDir(s.profile().Vault) + "/left-over"
	s.Must(os.WriteFile(leftOver, nil, 0o600))

	// The revocation of a reader changes the vault's key while this machine has full rights.
	s.Has(s.setup(0, "--phrase-file", s.kit, "--revoke", "old", "--revoke", "office"), "still has full rights")
	s.has(ledger.Full, false)
	s.Has(s.setup(0, s.files), "still has full rights", "--phrase-file KIT")
	s.Has(s.setup(0, s.files, "--phrase-file", s.kit), "has the rights append", "--full-rights")
	if _, err := os.Stat(leftOver); err == nil {
		t.Error("the cache is still there")
	}
	if config := s.Read(s.home().Dir + "/holdfast.toml"); strings.Contains(config, "keep") {
		t.Errorf("the job needs the right to delete:\n%s", config)
	}
	s.has(ledger.Append, true)
	s.keepsNothing()

	s.setup(0, s.files, "--phrase-file", s.kit)
	s.has(ledger.Append, true)
	if out, errs := s.Run(0, "run", "uploads"); strings.Contains(errs, "arning") {
		t.Error(out, errs)
	}
	s.fill(time.Now())
	_, errs := s.Run(0, "run", "uploads")
	s.Has(errs, "deleted or replaced") // it still notices a loss

	s.setup(64, s.files, "--full-rights")
	s.setup(0, s.files, "--phrase-file", s.kit, "--full-rights")
	s.has(ledger.Full, false)
	s.Run(0, "check")
}

func (s heirs) profile() local.Profile {
	p, err := s.home().Load("heirs")
	s.Must(err)
	return p
}

func TestSetupThatWasCutOffAfterTheEnrolmentNarrows(t *testing.T) {
	s := newHeirs(t, "--rights", "append")
	s.recover()
	s.Must(os.WriteFile(s.home().Dir+"/enrolling-heirs.json", []byte(`{"recovered":true}`), 0o600))
	kit, err := local.ReadKit(strings.NewReader(s.Read(s.kit)))
	s.Must(err)
	_, err = devices.Claim(t.Context(), s.home(), devices.ClaimOptions{Kit: kit, Device: "new", Rights: ledger.Full, Enrol: true, Resume: true})
	s.Must(err)
	s.fill(time.Now())
	s.Has(s.setup(0, s.files, "--phrase-file", s.kit), "Files are missing from the newest snapshot")
	s.has(ledger.Append, false)
}

func TestRightsOfAMachineThatSetupEnrols(t *testing.T) {
	for name, c := range map[string]struct {
		old, flags []string
		rights     ledger.Rights
		hasQuota   bool
	}{
		"full":    {[]string{"--rights", "full", "--quota", "400MB"}, []string{"--revoke", "old"}, ledger.Full, true},
		"gateway": {[]string{"--rights", "gateway", "--quota", "400MB"}, []string{"--take-over"}, ledger.Gateway, true},
		"further": {[]string{"--rights", "append", "--quota", "400MB"}, nil, ledger.Full, false},
		"asked":   {[]string{"--rights", "append", "--quota", "400MB"}, []string{"--take-over", "--full-rights"}, ledger.Full, false},
	} {
		t.Run(name, func(t *testing.T) {
			s := newHeirs(t, c.old...)
			s.setup(0, append(c.flags, s.files, "--phrase-file", s.kit)...)
			s.has(c.rights, c.hasQuota)
			if s.Has(s.setup(0, s.files), "first backup"); c.rights != s.rights() {
				t.Error("a repeated setup has changed the rights")
			}
		})
	}
}

func (s heirs) rights() ledger.Rights {
	g, err := ledger.ReadGrant(s.profile().Grant)
	s.Must(err)
	return g.Rights
}
