//go:build slow

package addressbook

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"holdfast/internal/fan"
	"holdfast/internal/ident"
	"holdfast/p2p"
)

func key(i int) ident.PublicKey { return ident.NewPrivateKey([32]byte{byte(i), byte(i >> 8)}).Public() }

func at(i int, addrs ...string) p2p.Listing { return p2p.Listing{Node: key(i), Proved: addrs} }

func note(t *testing.T, b Book, named int, met ...p2p.Listing) {
	t.Helper()
	if err := b.Note("street", []ident.PublicKey{key(named)}, met); err != nil {
		t.Error(err)
	}
}

func around(b Book, i int) []p2p.Listing { return b.Read("street", []ident.PublicKey{key(i)}) }

func TestNetworksOfOneNameStayApart(t *testing.T) {
	b := Book{Dir: t.TempDir()}
	note(t, b, 1, at(1, "old"), at(2, "b"))
	note(t, b, 3, at(3, "c"))
	note(t, b, 1, at(1, "new"))
	if got := around(b, 2); len(got) != 2 || !slices.Equal(got[0].Proved, []string{"new", "old"}) {
		t.Errorf("the first network: %v", got)
	}
	if len(around(b, 3)) != 1 || len(around(b, 4)) != 0 || len(b.Read("other", []ident.PublicKey{key(1)})) != 0 || len(b.Read("", []ident.PublicKey{key(1)})) != 2 {
		t.Error("networks are mixed")
	}
	for i := range 2 * maxNetworks { // test networks come and go, while the shop's is used
		note(t, b, 100+i, at(100+i, "x"))
		note(t, b, 1, at(1, "new"))
	}
	if len(around(b, 2)) != 2 || len(read(b.Dir).Networks) != maxNetworks {
		t.Errorf("%d networks, and of the one in use %v", len(read(b.Dir).Networks), around(b, 2))
	}
}

func TestSharedBookLearnsOnlyOfItsNetworks(t *testing.T) {
	user := Book{Dir: t.TempDir()}
	node := Book{Dir: t.TempDir(), Shared: user.Dir}
	note(t, node, 1, at(1, "a"))
	if len(around(user, 1)) != 0 {
		t.Error("the user's book has a network that no command has used")
	}
	note(t, user, 1, at(1, "b"), at(2, "c"))
	note(t, node, 1, at(1, "d"))
	if len(around(node, 1)) != 2 || around(user, 1)[0].Proved[0] != "d" {
		t.Errorf("the node has %v, and the user %v", around(node, 1), around(user, 1))
	}
	gone := Book{Dir: filepath.Join(user.Dir, "gone")}
	if note(t, gone, 1, at(1, "a")); len(around(gone, 1)) != 0 {
		t.Error("a book has made its folder")
	}
}

// Invented nodes push out neither a node that is named, nor one of another subnet.
func TestLiarsPushOutNoAddresses(t *testing.T) {
	b := Book{Dir: t.TempDir()}
	note(t, b, 1, p2p.Listing{Node: key(1), Named: true, Source: "liars"}, p2p.Listing{Node: key(2), Source: "honest"})
	for round := range 2 {
		var invented []p2p.Listing
		for i := range maxNodes {
			invented = append(invented, p2p.Listing{Node: key(1000*(1+round) + i), Source: "liars"})
		}
		note(t, b, 1, invented...)
	}
	if got := keysOf(around(b, 1)); len(got) != maxNodes || !slices.Contains(got, key(1)) || !slices.Contains(got, key(2)) {
		t.Errorf("%d nodes are kept, but not the honest ones", len(got))
	}
}

func TestWritersAtOnceLoseNothing(t *testing.T) {
	b := Book{Dir: t.TempDir()}
	writers := []int{1, 2, 3, 4, 5, 6, 7, 8}
	fan.Each(writers, fan.All, func(i int) { note(t, b, 0, at(0, "a"), at(i, fmt.Sprint(i))) })
	if got := around(b, 0); len(got) != 1+len(writers) {
		t.Errorf("the book has %v", got)
	}
}

// Any changed or missing byte makes a book empty. The next writer replaces it, and removes what a killed one has left.
func TestDamagedBook(t *testing.T) {
	b := Book{Dir: t.TempDir()}
	path, left := filepath.Join(b.Dir, Name), filepath.Join(b.Dir, "."+Name+".1.tmp")
	note(t, b, 1, at(1, "a"))
	whole, _ := os.ReadFile(path)
	for i := range whole {
		flipped := slices.Clone(whole)
		flipped[i] ^= 1
		if len(parse(flipped).Networks)+len(parse(whole[:i]).Networks) > 0 {
			t.Errorf("damage at byte %d is read", i)
		}
	}
	for _, file := range []string{path, left} {
		if err := os.WriteFile(file, whole[:len(whole)/2], 0o600); err != nil {
			t.Fatal(err)
		}
	}
	note(t, b, 2, at(2, "b"))
	if _, err := os.Stat(left); err == nil || len(around(b, 2)) != 1 {
		t.Errorf("after the damage: %v, and the temporary file: %v", around(b, 2), err)
	}
}

func FuzzBook(f *testing.F) {
	seed, _ := contents{Networks: []network{{"street", []p2p.Listing{at(1, "/ip4/192.0.2.1/tcp/1")}}}}.encode()
	f.Add(seed[ident.CIDSize:])
	f.Fuzz(func(t *testing.T, body []byte) {
		c, _ := parse(append(ident.SumRaw(body).Bytes(), body...)).with("street", []ident.PublicKey{key(1)}, []p2p.Listing{at(1, "a")})
		p, err := c.encode()
		if got, _ := parse(p).split("street", []ident.PublicKey{key(1)}); err != nil || len(got) == 0 || len(got) > maxNodes {
			t.Errorf("%d nodes after a note: %v", len(got), err)
		}
	})
}
