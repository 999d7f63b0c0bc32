package reach

import (
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
	"testing"

	"holdfast/internal/ident"
)

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func keyOf(n byte) ident.PrivateKey { return ident.NewPrivateKey([ident.SeedSize]byte{n}) }

func parseEndpoints(t testing.TB, text string) (all []Endpoint) {
	for _, word := range strings.Fields(text) {
		at, err := ParseEndpoint(word)
		must(t, err)
		all = append(all, at)
	}
	return all
}

func cardOf(t testing.TB, signer byte, at string) []byte {
	signed, err := sign(keyOf(signer), parseEndpoints(t, at))
	must(t, err)
	return signed
}

func TestOnlyItsKeyAnnouncesAMachine(t *testing.T) {
	b := OpenBook(t.TempDir())
	must(t, b.Hear(OwnerOf("a"), [][]byte{[]byte("junk"), cardOf(t, 2, "other.example:1"), cardOf(t, 1, "new.example:1")}))
	must(t, b.Hear(OwnerOf("b"), [][]byte{cardOf(t, 1, "old.example:1"), cardOf(t, 1, "second.example:1")}))
	if got := fmt.Sprint(b.Beside(nil, keyOf(1).Public())); got != "[new.example:1 old.example:1]" {
		t.Errorf("the key has announced %s", got)
	}
	if got := b.Beside(nil, ident.PublicKey{}); got != nil {
		t.Errorf("no key has announced %s", got)
	}
}

func TestAnnouncedAddressesAreNoMorePrivateThanTypedOnes(t *testing.T) {
	b := OpenBook(t.TempDir())
	must(t, b.Hear(Keeper, [][]byte{cardOf(t, 1, "203.0.113.2:1 192.168.1.2:1 127.0.0.2:1")}))
	for given, want := range map[string]string{
		"":                            "[203.0.113.2:1]",
		"ben.example:1":               "[203.0.113.2:1]",
		"203.0.113.2:1":               "[]",
		"203.0.113.1:1 192.168.1.1:1": "[203.0.113.2:1 192.168.1.2:1]",
		"127.0.0.1:1":                 "[203.0.113.2:1 192.168.1.2:1 127.0.0.2:1]",
	} {
		if got := fmt.Sprint(b.Beside(parseEndpoints(t, given), keyOf(1).Public())); got != want {
			t.Errorf("beside %q: %s, want %s", given, got, want)
		}
	}
}

func TestASilentRouterWithdrawsNoAddress(t *testing.T) {
	b := OpenBook(t.TempDir())
	for _, step := range [][2]string{
		{"203.0.113.1:1 10.0.0.1:1", "[203.0.113.1:1 10.0.0.1:1]"},
		{"10.0.0.2:1", "[203.0.113.1:1 10.0.0.2:1]"},
		{"203.0.113.2:1", "[203.0.113.2:1]"},
	} {
		must(t, b.Publish(Keeper, keyOf(1), parseEndpoints(t, step[0])))
		if got := fmt.Sprint(endpointsOf(b.Own(Keeper), keyOf(1).Public())); got != step[1] {
			t.Errorf("after %s: %s", step[0], got)
		}
	}
}

func TestTheTwoNearestCardsAlwaysFit(t *testing.T) {
	b, longest := OpenBook(t.TempDir()), parseEndpoints(t, strings.Repeat(strings.Repeat("a", 160)+":65535 ", MaxEndpoints))
	for i, role := range []Role{Keeper, OwnerOf("a"), OwnerOf("b")} {
		must(t, b.Publish(role, keyOf(byte(i+1)), longest))
	}
	if cards := b.Own(OwnerOf("b")); len(cards) != 2 || read(cards[0], keyOf(3).Public()) == nil || read(cards[1], keyOf(1).Public()) == nil {
		t.Errorf("%d cards, or not those of the pairing and of the service", len(cards))
	}
}

func TestCardVector(t *testing.T) {
	const want = "a2616f5819a261760162617481706e61732e6578616d706c653a3438323061735843eda103ce15d3a9bf57274e36479c76fe4c0e4600915d083709cff19b07c2d451f8eb9f5d1279159a1252b2b144dfab7c4410f9d33d412d1ecf9f08b35bf930840da406"
	if got := hex.EncodeToString(cardOf(t, 1, "nas.example:4820")); got != want {
		t.Errorf("the card is %s", got)
	}
}

func FuzzCard(f *testing.F) {
	const at = "nas.example:4820 10.0.0.1:1"
	f.Add(cardOf(f, 1, at))
	f.Fuzz(func(t *testing.T, encoded []byte) {
		if got := read(encoded, keyOf(1).Public()); got != nil && !slices.Equal(got, parseEndpoints(t, at)) {
			t.Fatalf("%v was never signed", got)
		}
	})
}
