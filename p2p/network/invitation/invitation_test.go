//go:build slow

package invitation

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"holdfast/internal/ident"
)

// vector is the example of docs/spec/network.md. It never changes.
const vector = "hfinv1aeafgaicamcakbqhba5wuj54z23killcuounaktpbvzwkmqvo4o6eq5ghlaerimllhncs5dxmvwhmzjamj4xizltahqypyalnbuwo2bnon2hezlfoqcwe33pnnzqqbgaaabacbqpuh5wfwul"

func example() Network {
	return Network{
		Kind: Operator, Name: "books", Network: "high-street", Tag: Tag{1, 2, 3, 4, 5, 6, 7, 8},
		Inviter: ident.NewPrivateKey([32]byte{}).Public(), Secret: Secret([]byte("twelve bytes")),
		Expires: time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC), Addrs: []string{"/ip4/192.0.2.1/tcp/4001"},
	}
}

func lineOf(t testing.TB, n Network) string {
	line, err := n.Line()
	if err != nil {
		t.Fatal(err)
	}
	return line
}

func parsed(e Envelope, err error) (Network, error) {
	if err != nil {
		return Network{}, err
	}
	return e.Network()
}

func wrapped(line string, width int, between string) string {
	var parts []string
	for part := range slices.Chunk([]byte(line), width) {
		parts = append(parts, string(part))
	}
	return strings.Join(parts, between)
}

func TestVector(t *testing.T) {
	if got := lineOf(t, example()); got != vector {
		t.Errorf("the line is %s", got)
	}
}

func TestLineSurvivesMail(t *testing.T) {
	n := example()
	n.Addrs = append(n.Addrs, "/dns4/shop.example/tcp/4001", "/ip6/2001:db8::1/tcp/4001/p2p/12D3KooWDpJ7As7BWAwRMfu1VU2WCqNjvq387JEYKDBj4kx6nXTN/p2p-circuit")
	line := lineOf(t, n)
	for name, text := range map[string]string{
		"plain":            line,
		"capitals":         strings.ToUpper(line),
		"in a letter":      "Hi,\nit begins with hfinv1. Type: holdfast network join “" + line + "”, then call me.\nAnna",
		"quoted":           "> > " + wrapped(line, 4, "\r\n> > "),
		"quoted by name":   "Anna> " + wrapped(line, 60, "\nAnna> "),
		"quoted-printable": wrapped(line, 75, "=\r\n") + "=20\r\n",
		"hyphenated":       wrapped(line, 30, "\u00ad-\n\u200b"),
		"twice":            line + "\n\n> " + line,
		"digits":           strings.NewReplacer("o", "0", "l", "1").Replace(line),
	} {
		if got, err := parsed(Open([]byte(text))); err != nil || !reflect.DeepEqual(got, n) {
			t.Errorf("%s: %+v, %v", name, got, err)
		}
	}
}

func TestEveryTypoIsFound(t *testing.T) {
	line := lineOf(t, example())
	for i := len(prefix + version); i < len(line)-1; i++ { // the last letter has spare bits
		typos := []string{line[:i], line[:i] + line[i+1:]}
		for _, c := range "abcdefghijklmnopqrstuvwxyz234567" {
			if byte(c) != line[i] {
				typos = append(typos, line[:i]+string(c)+line[i+1:])
			}
		}
		for _, typo := range typos {
			if _, err := Open([]byte(typo)); !errors.Is(err, ErrMistyped) {
				t.Fatalf("%s: %v", typo, err)
			}
		}
	}
}

func TestRefusals(t *testing.T) {
	other := example()
	other.Name = "cafe"
	unknown, _ := Envelope{Kind: 99}.Line()
	for text, want := range map[string]error{
		"": ErrNone, "hello": ErrNone, "hfinv2abc": ErrVersion, unknown: ErrKind, vector + " " + lineOf(t, other): ErrSeveral,
		strings.Repeat("hfinv1", 1000): ErrMistyped,
	} {
		if _, err := parsed(Open([]byte(text))); !errors.Is(err, want) {
			t.Errorf("%.20q: %v, want %v", text, err, want)
		}
	}
}

func TestRead(t *testing.T) {
	path := filepath.Join(t.TempDir(), "mail.txt")
	if err := os.WriteFile(path, []byte("\ufeff"+vector+"\r\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, args := range [][]string{nil, {"-"}, {path}, {vector}, {">", vector[:40], ">", vector[40:]}} {
		if got, err := parsed(Read(args, strings.NewReader(vector))); err != nil || got.Name != "books" {
			t.Errorf("%q: %v", args, err)
		}
	}
	if _, err := Read([]string{"no-such-file"}, nil); !errors.Is(err, ErrNone) {
		t.Error(err)
	}
}

func FuzzOpen(f *testing.F) {
	e, _ := Open([]byte(vector))
	f.Add([]byte(vector))
	f.Add(e.Contents)
	f.Fuzz(func(t *testing.T, p []byte) {
		if e, err := Open(p); err == nil {
			line, _ := e.Line()
			if again, err := Open([]byte(line)); err != nil || fmt.Sprint(again) != fmt.Sprint(e) {
				t.Errorf("%v reads back as %v, %v", e, again, err)
			}
		}
		if n, err := (Envelope{Merchant, p}).Network(); err == nil && (n.Name == "" || n.Inviter.IsZero() || len(n.Addrs) == 0 || len(n.Addrs) > MaxAddrs) {
			t.Errorf("accepted %+v", n)
		}
	})
}
