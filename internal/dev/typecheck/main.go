// Typecheck checks that the module, its tests and its dependencies are valid Go on other
// systems. It generates no code, so it is much faster than a cross-build with empty caches; it
// cannot find what only a linker finds.
//
//	go run ./internal/dev/typecheck darwin/arm64 windows/amd64
package main

import (
	"errors"
	"fmt"
	"log"
	"os"
	"strings"

	"golang.org/x/tools/go/packages"
)

func main() {
	log.SetFlags(0)
	for _, target := range os.Args[1:] {
		if err := check(".", target); err != nil {
			log.Fatalf("%s: %v", target, err)
		}
		log.Printf("%s: ok", target)
	}
}

// check checks the packages below dir for a target of the form GOOS/GOARCH.
func check(dir, target string) error {
	system, arch, _ := strings.Cut(target, "/")
	loaded, err := packages.Load(&packages.Config{
		// With NeedDeps, dependencies are read from source and need not be compiled.
		Mode:  packages.NeedName | packages.NeedImports | packages.NeedDeps | packages.NeedTypes | packages.NeedSyntax,
		Dir:   dir,
		Env:   append(os.Environ(), "CGO_ENABLED=0", "GOOS="+system, "GOARCH="+arch),
		Tests: true,
	}, "./...")
	if err != nil {
		return err
	}
	var found []error
	for p := range packages.Postorder(loaded) {
		for _, e := range p.Errors {
			found = append(found, e)
		}
	}
	if len(loaded) == 0 {
		return fmt.Errorf("no packages in %s", dir)
	}
	return errors.Join(found...)
}
