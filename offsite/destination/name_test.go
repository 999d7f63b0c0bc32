//go:build slow

package destination

import (
	"encoding/base32"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"strings"
	"testing"

	"holdfast/offsite/remote"
)

// spaceAt returns one of several spaces on one friend's machine.
func spaceAt(t *testing.T, number byte) remote.Address {
	t.Helper()
	known, err := remote.ParseAddress("friend:z3gbkb64dxoxffmvdquqrchqsww3sbcndnz5nfxg34df22b32t6acaqdaqcqndjh@nas.example:4820")
	if err != nil {
		t.Fatal(err)
	}
	letters := base32.NewEncoding("abcdefghijklmnopqrstuvwxyz234567").WithPadding(base32.NoPadding)
	p, _ := letters.DecodeString(known.String()[len("friend:"):][:64])
	p = append(p[:len(p)-3], number)
	p = binary.BigEndian.AppendUint16(p, uint16(crc32.ChecksumIEEE(p)))
	at, err := remote.ParseAddress("friend:" + letters.EncodeToString(p) + "@nas.example:4820")
	if err != nil {
		t.Fatal(err)
	}
	return at
}

// A friend chooses his space's ID, and so could aim at the default name of another copy.
func TestNoFriendGetsTheNameOfAnother(t *testing.T) {
	first := Settings{ID: "3f2a11" + strings.Repeat("0", 26), Address: spaceAt(t, 1)}
	second := Settings{ID: "3f2a22" + strings.Repeat("0", 26), Address: spaceAt(t, 2)}
	known := Known{{Settings: first}}
	if _, err := known.NameFor(second, "Friend-3F2A"); !errors.Is(err, ErrName) {
		t.Errorf("the name of another copy gives %v", err)
	}
	if at, err := append(known, Record{Settings: second}).ParseAddress("friend-3f2a"); err == nil {
		t.Errorf("a name that two old records share gives %s", at)
	}
	second.Name, _ = known.NameFor(second, "")
	known = append(known, Record{Settings: second})
	for name, want := range map[string]remote.Address{"friend-3f2a": first.Address, "friend-3f2a2": second.Address} {
		if at, err := known.ParseAddress(name); at != want {
			t.Errorf("%s is %s, %v", name, at, err)
		}
	}
	if at, err := known.ParseAddress("friend-3f2a@new.example:1"); !at.SamePlace(first.Address) || at.Host() != "new.example:1" {
		t.Errorf("at another host he is %s, %v", at, err)
	}
	if at, err := known.ParseAddress("./friend-3f2a"); !at.IsFolder() {
		t.Errorf("a path is %s, %v", at, err)
	}
}

func FuzzParseName(f *testing.F) {
	for _, seed := range []string{"Ben", " Jörg ", "../usb", "s3:x", "3f2a11bc", "-y", "a@b", "a\x1b[2J", "a\u202eb", strings.Repeat("x", 33)} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		name, err := ParseName(text)
		if err != nil {
			return
		}
		posesAsAnother := strings.ContainsAny(name, `/\:@. `) || idForm().MatchString(name)
		if posesAsAnother || name[0] == '-' {
			t.Errorf("%q is accepted", name)
		}
		if again, _ := ParseName(name); again != name {
			t.Errorf("%q is read again as %q", name, again)
		}
	})
}
