package archtest

import (
	"io/fs"
	"path/filepath"
	"runtime"
	"testing"
)

const (
	module = "holdfast"
	root   = "../../.."
)

// systems are those that holdfast is built for; each has files of its own.
var systems = []string{"linux", "darwin", "windows"}

// readAllFolders tells go test that the result depends on every folder of the
// module. What the go command reads is not seen by the test cache.
func readAllFolders(t *testing.T) {
	t.Helper()
	err := filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		if err == nil && d.IsDir() && d.Name() == ".git" {
			return fs.SkipDir
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

func eachSystem(t *testing.T, check func(t *testing.T, goos string)) {
	readAllFolders(t)
	for _, goos := range systems {
		t.Run(goos, func(t *testing.T) { check(t, goos) })
	}
}

// graphs holds each system's graph for the tests that follow.
var graphs = map[string]Graph{}

func graph(t *testing.T, goos string) Graph {
	t.Helper()
	if g, ok := graphs[goos]; ok {
		return g
	}
	g, err := List(t.Context(), root, goos)
	if err != nil {
		t.Fatal(err)
	}
	graphs[goos] = g
	return g
}

// programs holds the packages of each system's program for the tests that follow.
var programs = map[string][]string{}

func linked(t *testing.T, goos string) []string {
	t.Helper()
	if closure, ok := programs[goos]; ok {
		return closure
	}
	closure, err := Closure(t.Context(), root, goos, module+"/cmd/holdfast")
	if err != nil {
		t.Fatal(err)
	}
	programs[goos] = closure
	return closure
}

// libp2p is known below p2p alone.
func TestLibp2pStaysBelowP2P(t *testing.T) {
	eachSystem(t, func(t *testing.T, goos string) {
		const home = module + "/p2p"
		// Two libraries for routes and ports have the same maker, and know nothing of libp2p.
		importers := graph(t, goos).Importers("github.com/libp2p/", home, module+"/internal/system/sockets")
		for _, pkg := range append(importers, graph(t, goos).Importers("github.com/libp2p/go-libp2p", home)...) {
			t.Errorf("%s imports libp2p", pkg)
		}
	})
}

// A node cannot read what it stores: no code that decrypts is linked into it.
func TestNodeCannotDecrypt(t *testing.T) {
	const node = module + "/node"
	eachSystem(t, func(t *testing.T, goos string) {
		closure, err := Closure(t.Context(), root, goos, node)
		if err != nil {
			t.Fatalf("package %s cannot be listed; does it exist? %v", node, err)
		}
		for _, pkg := range Within(closure, "filippo.io/age", module+"/seal", module+"/snapshot", module+"/bucket", module+"/vault") {
			t.Errorf("%s needs %s", node, pkg)
		}
	})
}

// One import of libp2p's root package would add some 140 packages that parse network input and are never used.
func TestOnlyTCPIsLinked(t *testing.T) {
	for _, pkg := range Within(linked(t, runtime.GOOS), "github.com/pion", "github.com/quic-go", "go.uber.org/fx") {
		t.Errorf("the program links %s", pkg)
	}
}
