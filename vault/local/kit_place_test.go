//go:build slow

package local

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"holdfast/seal"
	"holdfast/vault/guardian"
)

func TestKitBesideSignature(t *testing.T) {
	k := testKit(t)
	k.Entropy = seal.Entropy{1}
	for _, signature := range []string{"\nNetwork | Security\n", "\nName: Ben\nnetwork | security\n"} {
		for _, text := range []string{k.Text() + signature, signature + k.Text()} {
			if got, err := ReadKit(strings.NewReader(text)); err != nil || got.Text() != k.Text() {
				t.Errorf("%q: network %q, name %q, %v", signature, got.Network, got.Name, err)
			}
		}
	}
	if got, err := ReadKit(strings.NewReader(k.Entropy.Phrase() + "\nBen\nNetwork | Security\n")); err != nil || got.Network != "" {
		t.Errorf("words alone: network %q, %v", got.Network, err)
	}
}

func TestRetypedPage(t *testing.T) {
	k := testKit(t)
	k.Entropy = seal.Entropy{1}
	page := "Recovery words\n"
	for i, word := range strings.Fields(k.Entropy.Phrase()) {
		page += fmt.Sprintf("%d. %s\n", i+1, word)
	}
	a, id := "/ip6/::1/tcp/4710/p2p/12D3KooW"+strings.Repeat("x", 44), k.Vault.String()
	page += "Addresses of nodes\n- " + a + ", " + a[:50] + "\n" + a[:40] + "\n" + a[40:] + "\n"
	for _, line := range []string{"Vault ID " + id + "  Network test-kit", "VAULT ID:" + strings.ToUpper(id), "**Vault ID** :\n" + id[:30] + "\n" + id[30:]} {
		got, err := ReadKit(strings.NewReader(page + line + "\nOperators Anna, Ben\n"))
		if err != nil || got.Entropy != k.Entropy || got.Vault.Defined() || !slices.Equal(got.Bootstrap, []string{a, a[:50], a}) {
			t.Errorf("%q: %v, %q, %v", line, got.Vault, got.Bootstrap, err)
		}
	}
	for _, text := range []string{page + "Vault ID " + id[:50], page + "Our vault: bafy network: x", page + "Vault ID " + id[:12] + "…", k.Text() + "Vault ID " + id[:12]} {
		if _, err := ReadKit(strings.NewReader(text)); err != nil {
			t.Errorf("a note with a shortened ID: %v", err)
		}
	}
}

func TestWordsBesideShare(t *testing.T) {
	e := seal.Entropy{1}
	text := e.Phrase() + "\nMy share is " + guardian.Share{Index: 1, Threshold: 2, Of: 3}.Code() + "."
	if _, err := guardian.ParseCode(text); err != nil {
		t.Fatal(err)
	}
	if got, err := ReadKit(strings.NewReader(text)); err != nil || got.Entropy != e {
		t.Errorf("got %v", err)
	}
}

func TestKitKeepsPointer(t *testing.T) {
	k := testKit(t)
	k.Entropy = seal.Entropy{1}
	for _, k.Pointer = range []string{"holdfast.example.com", "https://example.com/vault?id=41&name=x"} {
		if err := CheckPointer(k.Pointer); err != nil {
			t.Errorf("%s: %v", k.Pointer, err)
		}
		for _, lineEnd := range []string{"\n", "\r\n> ", " ", "\t", "", `\n`} {
			if got, err := ReadKit(strings.NewReader(strings.ReplaceAll(k.Text(), "\n", lineEnd))); err != nil || got.Pointer != k.Pointer || got.Entropy != k.Entropy {
				t.Errorf("line end %q: pointer %q, %v", lineEnd, got.Pointer, err)
			}
		}
	}
	for _, place := range []string{"https://example.com/a b", "https://example.com/" + strings.Repeat("a", maxPointer)} {
		if CheckPointer(place) == nil {
			t.Errorf("%s is accepted", place)
		}
	}
}

func TestKitNamesDisksAndCopies(t *testing.T) {
	k := testKit(t)
	k.Entropy, k.Pointer, k.Bootstrap = seal.Entropy{1}, "holdfast.example.com", k.Bootstrap[:1]
	k.Disks, k.Copies = []string{"/mnt/Anna's disk", `D:\store`}, []string{"s3:https://s3.example.com/shop"}
	want := k
	k.Copies = append(k.Copies, "/mnt/a\nphrase: x", "/mnt/vault: x") // they would spoil the kit
	for _, lineEnd := range []string{"\n", "\r\n> "} {
		got, err := ReadKit(strings.NewReader(strings.ReplaceAll(k.Text(), "\n", lineEnd)))
		if err != nil || !slices.Equal(got.Disks, want.Disks) || !slices.Equal(got.Copies, want.Copies) {
			t.Errorf("line end %q: %q, %q, %v", lineEnd, got.Disks, got.Copies, err)
		}
	}
	for _, lineEnd := range []string{" ", "", `\n`} {
		if got, err := ReadKit(strings.NewReader(strings.ReplaceAll(k.Text(), "\n", lineEnd))); err != nil || got.Entropy != k.Entropy || got.Pointer != k.Pointer {
			t.Errorf("scanned with %q: %v", lineEnd, err)
		}
	}
	const begin = "holdfast recover --phrase-file kit --target back "
	commands := []string{begin + `--store '/mnt/Anna'\''s disk' --store 'D:\store'`, begin + "--offsite " + want.Copies[0]}
	if got := k.Commands("kit", "back"); !slices.Equal(got, commands) {
		t.Errorf("the commands are %q", got)
	}
}
