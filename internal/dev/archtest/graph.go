package archtest

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
)

// Graph says which packages each package of a module imports directly, tests not
// counted. All have their full paths.
type Graph map[string][]string

// List asks the go command for the graph of the module in dir, as it is built for
// one operating system.
func List(ctx context.Context, dir, goos string) (Graph, error) {
	out, err := goList(ctx, dir, goos, "-f", `{{.ImportPath}} {{join .Imports " "}}`, "./...")
	if err != nil {
		return nil, err
	}
	g := make(Graph)
	for line := range strings.Lines(out) {
		if fields := strings.Fields(line); len(fields) > 0 {
			g[fields[0]] = fields[1:]
		}
	}
	return g, nil
}

// Closure asks the go command for everything that a package needs, itself included.
func Closure(ctx context.Context, dir, goos, pkg string) ([]string, error) {
	out, err := goList(ctx, dir, goos, "-deps", pkg)
	return strings.Fields(out), err
}

func goList(ctx context.Context, dir, goos string, args ...string) (string, error) {
	cmd := exec.CommandContext(ctx, "go", append([]string{"list"}, args...)...)
	cmd.Dir = dir
	cmd.Env = append(os.Environ(), "GOOS="+goos, "CGO_ENABLED=0")
	var stderr strings.Builder
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("go list %s: %w: %s", strings.Join(args, " "), err, strings.TrimSpace(stderr.String()))
	}
	return string(out), nil
}

// Importers lists the packages outside the homes, which are paths of the graph, that directly
// import a package whose path begins with prefix.
func (g Graph) Importers(prefix string, homes ...string) []string {
	var found []string
	for pkg, imports := range g {
		outside := !slices.ContainsFunc(homes, func(home string) bool { return pkg == home || strings.HasPrefix(pkg, home+"/") })
		if outside && slices.ContainsFunc(imports, func(i string) bool { return strings.HasPrefix(i, prefix) }) {
			found = append(found, pkg)
		}
	}
	slices.Sort(found)
	return found
}

// Within lists the packages of a closure that are in one of the trees.
func Within(closure []string, trees ...string) []string {
	var found []string
	for _, pkg := range closure {
		if slices.ContainsFunc(trees, func(tree string) bool { return strings.HasPrefix(pkg+"/", tree+"/") }) {
			found = append(found, pkg)
		}
	}
	return found
}
