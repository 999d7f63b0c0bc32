package network

import (
	"bytes"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"slices"
	"testing"

	"holdfast/internal/ident"
)

func TestRemovalNeedsAMajority(t *testing.T) {
	l, s := street("a", "b", "c", "d", "e", "f")
	x := s[5].Operator
	half := voted(l, x, s[:3]...)
	wantState(t, half.Settle(heard(l, s...)), x, Current)
	most := voted(half, x, s[3])
	wantState(t, most.Settle(heard(l, s[:3]...)), x, Current) // the others may know of a withdrawal
	unasked := heard(l, s...)
	delete(unasked, s[4].Node.Public())
	wantState(t, most.Settle(unasked), x, Current)
	withdrawn := must(must(most.Vote(s[0].Speaker, x, false)).With(most.Records()...))
	wantState(t, withdrawn.Settle(heard(l, s...)), x, Current)
	final := most.Settle(heard(l, s[:4]...))
	wantState(t, final, x, Removed)
	wantState(t, must(Parse(final.Encode())), x, Removed)
	if _, err := final.Vote(s[0].Speaker, x, false); !errors.Is(err, ErrRemoved) {
		t.Errorf("withdrawal of a final removal: %v", err)
	}
	if _, err := final.Admit(s[0].Speaker, must(SignOperatorRequest(l.ID(), s[5].Node, s[5].cert, s[5].pass.Public())), 0, epoch); !errors.Is(err, ErrRemoved) {
		t.Errorf("admission of a removed key: %v", err)
	}
	alone, founder := street("a")
	if _, err := alone.Vote(founder[0].Speaker, founder[0].Operator, true); !errors.Is(err, ErrLast) {
		t.Errorf("vote against the last operator: %v", err)
	}
}

func TestRemovedOperatorAdmitsNoOne(t *testing.T) {
	old, s := street("a", "b", "c")
	l := voted(old, s[0].Operator, s[1:]...).Settle(heard(old, s...))
	late, later := newShop("late"), newShop("later")
	backdated := voted(late.admit(s[0].admit(old, late), later), s[1].Operator, s[0], late, later)
	l = must(l.With(backdated.Records()...))
	l = l.Settle(heard(l, append(s, late, later)...))
	for key, want := range map[ident.PublicKey]State{s[0].Operator: Removed, s[1].Operator: Current, s[2].Operator: Current, late.Operator: Removed, later.Operator: Removed} {
		wantState(t, l, key, want)
	}
	wantState(t, s[1].admit(l, late), late.Operator, Current)
}

func TestOperatorDepartsWithItsLastNode(t *testing.T) {
	l, s := street("a", "b")
	second := newNode("b", "b2", "b")
	l = must(s[0].admit(l, second).Depart(s[1].Speaker, true))
	wantState(t, l, second.Operator, Current)
	gone := must(l.Depart(second.Speaker, true))
	wantState(t, gone, second.Operator, Departed)
	if _, err := gone.Vote(second.Speaker, s[0].Operator, true); !errors.Is(err, ErrDeparted) {
		t.Errorf("vote of a departed operator: %v", err)
	}
	wantState(t, must(must(gone.Depart(second.Speaker, false)).With(gone.Records()...)), second.Operator, Current)
}

func TestClaims(t *testing.T) {
	l, s := street("a", "b", "c")
	l = s[1].admitMerchant(s[0].admitMerchant(s[0].admitMerchant(l, "m", 500), "m", 1), "m", 700)
	m, owner := keyOf("m"), keyOf("owner")
	l = must(l.WithClaim(must(SignClaim(l.ID(), m.Public(), m, owner))))
	if p, _ := l.OfOwner(owner.Public()); p.Name != "m" || p.Quota != 700 || p.Operator {
		t.Errorf("the owner is %+v", p)
	}
	if _, err := l.WithClaim(must(SignClaim(l.ID(), s[0].Operator, m, owner))); !errors.Is(err, ErrStranger) {
		t.Errorf("claim in another's name: %v", err)
	}
	l = voted(l, m.Public(), s...).Settle(heard(l, s...))
	if p, claimed := l.OfOwner(owner.Public()); !claimed || p.State != Removed {
		t.Errorf("after the removal the owner is %+v", p)
	}
	if _, err := l.WithClaim(must(SignClaim(l.ID(), m.Public(), m, keyOf("new")))); !errors.Is(err, ErrRemoved) {
		t.Errorf("claim of a removed merchant: %v", err)
	}
	l = must(l.WithClaim(must(SignClaim(l.ID(), s[2].Operator, s[2].pass, owner))))
	if p, _ := l.OfOwner(owner.Public()); p.Name != "c" {
		t.Errorf("after a new claim the owner is %+v", p)
	}
}

func TestForgedRecordsAreNotTaken(t *testing.T) {
	l, s := street("a", "b")
	l = s[0].admitMerchant(l, "m", 1)
	other, _ := street("z")
	x, m, owner := newShop("x"), keyOf("m"), keyOf("owner")
	request := must(SignOperatorRequest(l.ID(), x.Node, x.cert, x.pass.Public()))
	admit := func(key ident.PrivateKey, id ident.CID, by, node ident.PublicKey, request ident.Signed) ident.Signed {
		return must(sign(key, kindAdmission, id, admission{version, kindAdmission, by, node, request, 0, 1}))
	}
	a, node := s[0].Operator, s[0].Node
	for name, r := range map[string]ident.Signed{
		"self-admission":        admit(x.Node, l.ID(), x.Operator, x.Node.Public(), request),
		"another's signature":   admit(x.Node, l.ID(), a, node.Public(), request),
		"another's node":        admit(s[1].Node, l.ID(), a, s[1].Node.Public(), request),
		"signed by a pass":      admit(s[0].pass, l.ID(), a, s[0].pass.Public(), request),
		"signed by a merchant":  admit(m, l.ID(), m.Public(), m.Public(), request),
		"for another network":   admit(node, other.ID(), a, node.Public(), request),
		"a foreign request":     admit(node, l.ID(), a, node.Public(), must(SignOperatorRequest(other.ID(), x.Node, x.cert, x.pass.Public()))),
		"borrowed certificate":  admit(node, l.ID(), a, node.Public(), must(SignOperatorRequest(l.ID(), node, x.cert, x.pass.Public()))),
		"a name of two lines":   admit(node, l.ID(), a, node.Public(), must(SignMerchantRequest(l.ID(), owner, "a\nb"))),
		"another founding":      other.Records()[0],
		"claim without consent": must(sign(m, kindClaim, l.ID(), claim{version, kindClaim, m.Public(), m.Public(), owner.Public(), request.Signature})),
		"vote on a stranger":    must(sign(node, kindVote, l.ID(), vote{version, kindVote, a, node.Public(), x.Operator, 1, true, nil})),
	} {
		if next, _ := l.With(r); next != l {
			t.Errorf("%s is taken", name)
		}
	}
}

func TestFloodDisplacesNothing(t *testing.T) {
	before, s := street("a", "b", "c")
	l, err := before, error(nil)
	var flood []ident.Signed
	for i := 0; i < roomOfOne/padding; i++ { // a later version's field makes each of them large
		request := must(SignMerchantRequest(l.ID(), keyOf(fmt.Sprint(i)), "m"))
		flood = append(flood, must(sign(s[0].Node, kindAdmission, l.ID(), padded{version, kindAdmission, s[0].Operator, s[0].Node.Public(), request, 0, make([]byte, padding)})))
	}
	if l, err = l.With(flood...); !errors.Is(err, ErrFull) || len(l.Encode()) > roomOfOne+MaxRecord {
		t.Fatalf("%d bytes, %v", len(l.Encode()), err)
	}
	if next, _ := l.With(before.Records()...); next != l {
		t.Error("earlier records were dropped")
	}
	l = voted(s[1].admit(l, newShop("d")), s[0].Operator, s...)
	wantState(t, l.Settle(heard(l, s...)), s[0].Operator, Removed)
}

const padding = 16 << 10

type padded struct {
	V        int64           `cbor:"v"`
	Kind     kind            `cbor:"kind"`
	Operator ident.PublicKey `cbor:"operator"`
	Node     ident.PublicKey `cbor:"node"`
	Request  ident.Signed    `cbor:"request"`
	Time     int64           `cbor:"time"`
	Pad      []byte          `cbor:"pad"`
}

func TestFind(t *testing.T) {
	l, s := street("bakery", "books")
	twin, mimic := newNode("twin", "twin", "Books"), newNode("mimic", "mimic", s[0].Operator.Short())
	l = s[0].admit(s[0].admit(l, twin), mimic)
	p, _ := l.Participant(twin.Operator)
	for ref, want := range map[string]ident.PublicKey{" BAKERY": s[0].Operator, s[0].Operator.Short(): s[0].Operator, p.Label: twin.Operator, mimic.Operator.String(): mimic.Operator} {
		if got, err := l.Find(ref); err != nil || got.Key != want {
			t.Errorf("%q: %q, %v", ref, got.Name, err)
		}
	}
	for ref, want := range map[string]error{"books": ErrAmbiguous, "cafe": ErrStranger, "": ErrStranger} {
		if _, err := l.Find(ref); !errors.Is(err, want) {
			t.Errorf("%q: %v", ref, err)
		}
	}
}

// example has a record of every kind, and a removal.
func example() *List {
	l, s := street("bakery", "books", "cafe")
	l = s[2].admitMerchant(l, "florist", 1<<30)
	l = must(l.WithClaim(must(SignClaim(l.ID(), keyOf("florist").Public(), keyOf("florist"), keyOf("owner")))))
	return must(voted(l, s[2].Operator, s[:2]...).Settle(heard(l, s...)).Depart(s[1].Speaker, true))
}

// The vector is kept for ever. With HOLDFAST_WRITE_VECTORS set, a missing file is written.
func TestVector(t *testing.T) {
	const path = "testdata/list.hex"
	text, err := os.ReadFile(path)
	if os.IsNotExist(err) && os.Getenv("HOLDFAST_WRITE_VECTORS") != "" {
		text = []byte(hex.EncodeToString(example().Encode()) + "\n")
		err = os.WriteFile(path, text, 0o644)
	}
	stored := must(hex.DecodeString(string(bytes.TrimSpace(must(text, err)))))
	if !bytes.Equal(stored, example().Encode()) {
		t.Error("the encoding has changed")
	}
	var got []string
	for _, p := range must(Parse(stored)).Participants() {
		got = append(got, fmt.Sprint(p.Name, " ", p.State, " ", p.Quota))
	}
	if slices.Sort(got); !slices.Equal(got, []string{"bakery current 0", "books departed 0", "cafe removed 0", "florist current 1073741824"}) {
		t.Errorf("the vector reads as %q", got)
	}
}

func FuzzList(f *testing.F) {
	f.Add(example().Encode())
	f.Fuzz(func(t *testing.T, p []byte) {
		l, err := Parse(p)
		if err != nil {
			return
		}
		if again, err := Parse(l.Encode()); err != nil || !bytes.Equal(again.Encode(), l.Encode()) {
			t.Errorf("a list does not read back: %v", err)
		}
	})
}

// A participant may sign any bytes.
func FuzzRecord(f *testing.F) {
	for _, r := range example().Records() {
		f.Add(r.Object)
	}
	l, s := street("bakery", "books", "cafe")
	f.Fuzz(func(t *testing.T, p []byte) {
		for _, k := range []kind{kindAdmission, kindVote, kindDeparture} {
			next, _ := l.With(s[0].Node.Sign(k, l.ID(), p))
			next = must(Parse(next.Settle(heard(next, s...)).Encode()))
			wantState(t, next, s[1].Operator, Current)
			wantState(t, next, s[2].Operator, Current)
		}
	})
}
