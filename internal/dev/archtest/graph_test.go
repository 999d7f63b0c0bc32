package archtest

import (
	"reflect"
	"strings"
	"testing"
)

func TestImporters(t *testing.T) {
	g := Graph{
		"m/p2p":      {"github.com/lib/core"},
		"m/p2p/rpc":  {"github.com/lib/core/host"},
		"m/p2punder": {"github.com/lib/core"},
		"m/node":     {"fmt", "github.com/lib/core/peer"},
		"m/store":    {"github.com/library"},
	}
	if got, want := g.Importers("github.com/lib/", "m/p2p"), []string{"m/node", "m/p2punder"}; !reflect.DeepEqual(got, want) {
		t.Errorf("%q; want %q", got, want)
	}
}

func TestWithin(t *testing.T) {
	closure := []string{"fmt", "m/seal", "m/sealant", "m/vault/object", "filippo.io/age/internal/stream", "filippo.io/edwards25519"}
	want := []string{"m/seal", "m/vault/object", "filippo.io/age/internal/stream"}
	if got := Within(closure, "filippo.io/age", "m/seal", "m/vault"); !reflect.DeepEqual(got, want) {
		t.Errorf("%q; want %q", got, want)
	}
}

// What the go command says about this package, which changes seldom.
func TestListAndClosure(t *testing.T) {
	g, err := List(t.Context(), ".", "linux")
	if err != nil {
		t.Fatal(err)
	}
	if imports := strings.Join(g["holdfast/internal/dev/archtest"], " "); len(g) != 1 || !strings.Contains(imports, "os/exec") || strings.Contains(imports, "testing") {
		t.Errorf("%q", g)
	}
	closure, err := Closure(t.Context(), ".", "linux", ".")
	if err != nil || len(Within(closure, "holdfast/internal/dev/archtest", "syscall")) < 2 {
		t.Errorf("%q, %v", closure, err)
	}
	if _, err := Closure(t.Context(), ".", "linux", "holdfast/no/such/package"); err == nil || !strings.Contains(err.Error(), "no/such/package") {
		t.Error(err)
	}
}
