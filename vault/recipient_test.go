//go:build slow

package vault_test

import (
	"bytes"
	"errors"
	"math"
	"strings"
	"sync/atomic"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/ledger"
	"holdfast/seal"
	"holdfast/vault"
	"holdfast/vault/backuprun"
	"holdfast/vault/charters"
	"holdfast/vault/clienttest"
	"holdfast/vault/devices"
	"holdfast/vault/local"
	"holdfast/vault/sessiontest"
)

// rotateWarned rotates the vault's key, and reports whether the owner was warned of a foreign one.
func rotateWarned(m *clienttest.Merchant) bool {
	m.T.Helper()
	var said []string
	options := m.Options()
	options.Warn = func(text string) { said = append(said, text) }
	s, err := vault.Open(m.T.Context(), m.Home, "shop", options)
	if err != nil {
		m.T.Fatal(err)
	}
	defer s.Close()
	if out, err := s.Charters.Change(m.T.Context(), m.Kit.Entropy, charters.Change{Rotate: true}); err != nil {
		m.T.Fatalf("%+v, %v", out, err)
	}
	return strings.Contains(strings.Join(said, "\n"), "a key that is not yours")
}

// sealTo is the change by which a thief of the words names the next identity and its recipient.
func sealTo(step int64, identity func(c *ledger.Charter) (seal.Identity, error)) charters.Change {
	return charters.Change{Alter: func(c *ledger.Charter) error {
		c.Identity += step
		id, err := identity(c)
		if err == nil {
			c.Recipient = id.Recipient().String()
		}
		return err
	}}
}

func thiefsIdentity(*ledger.Charter) (seal.Identity, error) { return seal.NewIdentity([32]byte{1}) }

// A thief of the words has new data sealed to another key, and may switch back to hide that. The
// owner is warned when the words are used. After a rotation no device reuses what was sealed so.
func TestForeignRecipient(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	m := clienttest.CreateVault(t, clienttest.NewNetwork(t, 4, 4))
	host := m.Joined("host", devices.NewDevice{Rights: ledger.Append})
	own := func(c *ledger.Charter) (seal.Identity, error) {
		return m.Kit.Entropy.Identity(c.Salt[:], uint64(c.Identity))
	}
	var content []byte
	backup := func() backuprun.Result {
		s := host.Open()
		defer s.Close()
		if _, err := s.Begin(t.Context()); err != nil {
			t.Fatal(err)
		}
		r, err := backuprun.Run(t.Context(), s, backuprun.Backup{Name: "f", Stream: bytes.NewReader(content), Program: "test"})
		if err != nil {
			t.Fatal(err)
		}
		return r
	}
	for i, hides := range []bool{false, true} {
		content = bytes.Repeat([]byte{byte(i)}, 1000)
		mustChange(m, sealTo(1, thiefsIdentity))
		backup()
		if hides {
			mustChange(m, sealTo(1, own))
		}
		if !rotateWarned(m) {
			t.Errorf("hidden %v: the owner is not warned", hides)
		}
		id := backup().Final.Link.CID.Hex()
		var got bytes.Buffer
		s := m.Synced()
		if err := m.Dump(s, id, "/f", &got); err != nil || !bytes.Equal(got.Bytes(), content) {
			t.Errorf("hidden %v: the backup after the rotation cannot be read: %v", hides, err)
		}
		s.Close()
	}
	if rotateWarned(m) {
		t.Error("the warning outlasts the rotation")
	}
	if r := backup(); r.Segments != 1 {
		t.Errorf("%d segments after an ordinary rotation: the data was sent again", r.Segments)
	}
}

// A thief of the words cannot use up the identity numbers. Recovery derives no keys for skipped
// numbers: earlier members allowed 2^62 of them.
func TestHighIdentityNumber(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	n := clienttest.NewNetwork(t, 4, 4)
	m := clienttest.CreateVault(t, n)
	if out, _ := tryChange(m, sealTo(math.MaxInt64-1, thiefsIdentity)); out.Done {
		t.Fatal("a charter has taken the last identity number")
	}
	if out, err := tryChange(m, sealTo(2, thiefsIdentity)); !out.Done {
		t.Fatal(err)
	}
	empty := clienttest.EmptyMachine(t, n)
	got, err := devices.Claim(t.Context(), empty.Home, devices.ClaimOptions{Kit: m.Kit, Name: "shop", Rights: ledger.Read, Device: "new", Options: empty.Options()})
	if err != nil {
		t.Fatal(err)
	}
	first, err := ledger.VerifyFirstCharter(got.Profile.Charter)
	if err != nil || len(got.Profile.Identities) != 2 || !opensNewData(empty, first) {
		t.Errorf("%d identities for two charters: %v", len(got.Profile.Identities), err)
	}
	rotateWarned(m)
}

// A thief of the words enrols a machine again, with other keys, before it has joined. The words
// could restore nothing that it stored with these.
func TestForeignKeysBeforeJoining(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	n := clienttest.NewNetwork(t, 4, 4)
	m, host := clienttest.CreateVault(t, n), clienttest.EmptyMachine(t, n)
	invite, err := m.Admits(host.Request("host"), devices.NewDevice{Rights: ledger.Append})
	if err != nil {
		t.Fatal(err)
	}
	s, other := m.Synced(), m.Kit.Entropy
	other[0]++
	sealed, err := local.SealKeys(other, s.Replica.Chain().Since(s.Replica.Vault()), ledger.Append, s.Replica.History.Grants[invite.Device()].Index)
	if err != nil {
		t.Fatal(err)
	}
	body, err := ledger.EnrolBody{Grant: invite.Grant, Sealed: sealed}.Encode()
	if err != nil {
		t.Fatal(err)
	}
	if _, err := s.Replica.Append(t.Context(), m.Kit.Entropy.OwnerKey(), ledger.Entry{Kind: ledger.KindEnrol}, body); err != nil {
		t.Fatal(err)
	}
	got, err := devices.Join(t.Context(), host.Home, devices.JoinOptions{Invite: invite, Options: host.Options()})
	if !errors.Is(err, devices.ErrNotEnrolled) {
		t.Errorf("joined with the vault's keys: %v; error: %v", got.Profile.Keys == s.Replica.Profile.Keys, err)
	}
}

// An interrupted rotation becomes final while a reader is being enrolled. The reader gets the new identity.
func TestEnrolmentOvertakenByRotation(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	n := clienttest.NewNetwork(t, 4, 4)
	m := clienttest.CreateVault(t, n)
	laptop := m.Joined("laptop", devices.NewDevice{Rights: ledger.Read})
	p, err := laptop.Home.Load("shop")
	if err != nil {
		t.Fatal(err)
	}
	s, device := m.Open(), p.Device.Public()
	if _, err := sessiontest.CertifyChange(t, s, m.Kit.Entropy, charters.Change{Rotate: true}); err != nil {
		t.Fatal(err)
	}
	if _, err := s.Charters.EnrolSealed(t.Context(), m.Kit.Entropy, s.Replica.History.SignedGrants[device], s.Replica.History.Grants[device]); err != nil {
		t.Fatal(err)
	}
	if laptop.Synced(); s.Replica.Charter().Identity != 2 || !opensNewData(laptop, s.Replica.Charter()) {
		t.Errorf("the reader lacks identity %d", s.Replica.Charter().Identity)
	}
}

// A thief's request raises the identity's number and names his key, or the old one. An owner who
// completes it with --rotate would trust that key.
func TestRotationCompletesNoForeignRequest(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	n := clienttest.NewNetwork(t, 4, 4)
	m := createOn(t, n, 0, operatorsOf(t, n)...)
	_, appoint := appointing(t, m)
	own := func(back int64) func(*ledger.Charter) (seal.Identity, error) {
		return func(c *ledger.Charter) (seal.Identity, error) {
			return m.Kit.Entropy.Identity(c.Salt[:], uint64(c.Identity-back))
		}
	}
	for i, c := range []struct {
		seal charters.Change
		want error
	}{{sealTo(1, thiefsIdentity), charters.ErrOtherChange}, {sealTo(1, own(1)), charters.ErrOtherChange}, {sealTo(1, own(0)), nil}} {
		out, err := tryChange(m, charters.Change{RequestOnly: true, Alter: func(next *ledger.Charter) error {
			return errors.Join(appoint.Alter(next), c.seal.Alter(next))
		}})
		if err != nil {
			t.Fatal(err)
		}
		if _, err := tryChange(m, charters.Change{Request: out.Request, Rotate: true}); !errors.Is(err, c.want) {
			t.Fatalf("request %d: %v; want %v", i, err, c.want)
		}
	}
}

// A machine that joins or recovers is shown no earlier charter as news. It has the words, so it can tell
// that its backups would go to a thief's key.
func TestClaimWarnsOfAForeignRecipient(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	n := clienttest.NewNetwork(t, 4, 4)
	m := clienttest.CreateVault(t, n)
	for want, change := range []charters.Change{{Rotate: true}, sealTo(1, thiefsIdentity)} {
		mustChange(m, change)
		for _, enrol := range []bool{false, true} {
			empty, warned := clienttest.EmptyMachine(t, n), atomic.Int64{}
			o := empty.Options()
			o.Warn = func(text string) { warned.Add(int64(strings.Count(text, "a key that is not yours"))) }
			c := devices.ClaimOptions{Kit: m.Kit, Name: "shop", Rights: ledger.Full, Device: "new", Enrol: enrol, Options: o}
			if _, err := devices.Claim(t.Context(), empty.Home, c); err != nil || warned.Load() != int64(want) {
				t.Errorf("enrol %v: %d warnings, want %d: %v", enrol, warned.Load(), want, err)
			}
		}
	}
}
