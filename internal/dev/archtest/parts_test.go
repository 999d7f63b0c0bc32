package archtest

import (
	"strings"
	"testing"
)

func vaultSide() []Pattern { return []Pattern{"vault/...", "internal/vault/..."} }
func nodeSide() []Pattern  { return []Pattern{"node/...", "internal/node/..."} }

// inModule returns a package's path within the module.
func inModule(pkg string) string { return strings.TrimPrefix(pkg, module+"/") }

// chainTo returns a chain of imports from a package into a tree, or nil. It passes over the packages in seen, and adds to them.
func chainTo(g Graph, from string, tree Pattern, seen map[string]bool) []string {
	if tree.Match(inModule(from)) {
		return []string{from}
	}
	if seen[from] {
		return nil
	}
	seen[from] = true
	for _, next := range g[from] {
		if rest := chainTo(g, next, tree, seen); rest != nil {
			return append([]string{from}, rest...)
		}
	}
	return nil
}

// wantIndependent fails if a package of a part needs one of a tree, directly or not.
func wantIndependent(t *testing.T, part []Pattern, tree Pattern) {
	eachSystem(t, func(t *testing.T, goos string) {
		g := graph(t, goos)
		if chainTo(g, module+"/cmd/holdfast", tree, map[string]bool{}) == nil {
			t.Fatalf("not even the program needs %s", tree)
		}
		seen := map[string]bool{}
		for pkg := range g {
			if !matches(part, inModule(pkg)) || isFixture(pkg) {
				continue
			}
			if chain := chainTo(g, pkg, tree, seen); chain != nil {
				t.Error(strings.Join(chain, " imports "))
			}
		}
	})
}

func TestVaultNeedsNothingOfTheGateway(t *testing.T) {
	library := Pattern(module)
	wantIndependent(t, append(vaultSide(), library), "gateway/...")
}

func TestAlarmsStandAboveTheVault(t *testing.T) {
	wantIndependent(t, vaultSide(), "internal/alarm/...")
}

func TestEachSideHasOnePrivateTree(t *testing.T) {
	sides := append(vaultSide(), nodeSide()...)
	eachSystem(t, func(t *testing.T, goos string) {
		for pkg := range graph(t, goos) {
			if name := inModule(pkg); matches(sides, name) && strings.Contains(name+"/", "/internal/") {
				t.Errorf("%s is in a second private tree; move it to internal/vault or internal/node", name)
			}
		}
	})
}
