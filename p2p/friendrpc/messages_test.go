//go:build slow

package friendrpc

import (
	"bufio"
	"bytes"
	"encoding/hex"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"holdfast/internal/visible"
	"holdfast/internal/wire"
)

func framed(v any) []byte { return wire.AppendFrame(nil, wire.MustEncode(v)) }

func from(p []byte) *bufio.Reader { return bufio.NewReader(bytes.NewReader(p)) }

func TestSpecificationHasTheRefusalsAndVectors(t *testing.T) {
	page, err := os.ReadFile("../../docs/spec/friend.md")
	if err != nil {
		t.Fatal(err)
	}
	reader := Secret{1}.ReadKey().Public()
	wanted := []string{
		hex.EncodeToString(framed(hello{V: 1, Space: []byte{1, 2, 3, 4, 5, 6}})),
		hex.EncodeToString(framed(request{Op: opGet, Name: "probe/a", ID: "1", Size: 5})),
		hex.EncodeToString(framed(answer{Refusal: refusalOf(ErrNotFound)})),
		reader.String(),
	}
	for number, err := range refusals()[1:] {
		wanted = append(wanted, fmt.Sprintf("| %d | %s |", number+1, err))
		if back := refusalOf(fmt.Errorf("put: %w", err)).err(); back != err {
			t.Errorf("%v comes back as %v", err, back)
		}
	}
	for _, text := range wanted {
		if !strings.Contains(string(page), text) {
			t.Errorf("the page lacks %s", text)
		}
	}
}

func TestLargestPageFits(t *testing.T) {
	a := answer{Next: make([]byte, MaxCursor)}
	for range PageSize {
		a.Versions = append(a.Versions, listed{strings.Repeat("n", MaxName), strings.Repeat("i", MaxID), MaxObject, maxTime * 1000, make([]byte, 16), true})
	}
	if _, err := readAnswer(from(framed(a)), maxPage); err != nil {
		t.Error(err)
	}
}

func FuzzHello(f *testing.F) {
	f.Add(framed(hello{V: 1, Space: make([]byte, 6), Secret: make([]byte, 16)}))
	f.Add(framed(hello{V: 1, Space: make([]byte, 5)}))
	f.Add(framed(hello{V: 2}))
	f.Fuzz(func(t *testing.T, p []byte) {
		h, err := readHello(exactly(bytes.NewReader(p)))
		if err != nil {
			return
		}
		if again, err := readHello(from(framed(h))); err != nil || SpaceID(h.Space) != SpaceID(again.Space) || !bytes.Equal(h.Secret, again.Secret) {
			t.Errorf("%+v comes back as %+v: %v", h, again, err)
		}
	})
}

func isHarmless(name, id string) bool {
	staysBelow := name == "" || filepath.IsLocal(name) && !strings.Contains(name, `\`)
	isOneElement := !strings.ContainsAny(id, "/\x00") && id != ".."
	isPrintable := !strings.ContainsAny(name, "\x00\n\x1b") && visible.Plain(id)
	return staysBelow && isOneElement && isPrintable
}

func FuzzRequest(f *testing.F) {
	for _, name := range []string{"ledger/a/charter/1", "../a", "/a", `a\..\b`, "a//b", "a/\x00", "", "probe/"} {
		f.Add(framed(request{Op: opPut, Name: name, Size: 7, Until: 1 << 31}))
		f.Add(framed(request{Op: opList, Name: name, After: []byte("x")}))
		f.Add(framed(request{Op: opDelete, Name: "a", ID: name}))
	}
	f.Add(framed(request{Op: opGet, Name: "a", Offset: -1}))
	f.Fuzz(func(t *testing.T, p []byte) {
		r, err := readRequest(from(p))
		if err != nil || r.Op == opState {
			return
		}
		again, err := readRequest(from(framed(r)))
		comesBack := err == nil && reflect.DeepEqual(r, again)
		if !comesBack || !isHarmless(r.Name, r.ID) || min(r.Offset, r.Size, r.Until) < 0 {
			t.Errorf("%+v is accepted, and comes back as %+v: %v", r, again, err)
		}
	})
}

func FuzzAnswer(f *testing.F) {
	f.Add(framed(answer{Right: MayRead, Clock: 1 << 31, Offer: 5, Used: 6}))
	f.Add(framed(answer{Versions: []listed{{"a/b", "1", 5, 1 << 41, make([]byte, 16), true}}, Next: []byte("x")}))
	f.Add(framed(answer{Versions: []listed{{Name: "../b", ID: "1"}}}))
	f.Add(framed(answer{Refusal: 4}))
	f.Fuzz(func(t *testing.T, p []byte) {
		a, _ := readAnswer(from(p), maxPage)
		for _, l := range a.Versions {
			v := l.version()
			if listedOf(v).version() != v || !isHarmless(v.Name, v.ID) || !areWithin(MaxObject, v.Size) {
				t.Errorf("%+v is accepted", l)
			}
		}
		if _, err := timeOf(a.Until).MarshalText(); err != nil {
			t.Error(err)
		}
	})
}
