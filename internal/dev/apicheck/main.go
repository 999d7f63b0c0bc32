// Apicheck compares the promised Go packages of the module in the current folder with those of releases. It
// fails on an incompatible change that the page does not list for that release, and on a listed name
// that is compatible. Each release is a folder of source code whose name is the release's.
//
//	go run ./internal/dev/apicheck docs/reference/go-upgrade.md /tmp/releases/7b39f67
//
// It compiles nothing and reads all releases against today's dependencies, so it needs neither a build
// cache nor old modules. The script .ci/api unpacks the releases and runs it.
package main

import (
	"errors"
	"fmt"
	"log"
	"os"
	"path/filepath"
)

func main() {
	log.SetFlags(0)
	if len(os.Args) < 3 {
		log.Fatal("usage: apicheck PAGE RELEASE...")
	}
	if err := check(".", os.Args[1], []string{".", "s3key"}, os.Args[2:]); err != nil {
		log.Fatal(err)
	}
	log.Printf("api: compatible with each release, except as %s lists", os.Args[1])
}

// check compares the packages in the promised folders.
func check(dir, page string, promised, releases []string) error {
	text, err := os.ReadFile(page)
	if err != nil {
		return err
	}
	deps, err := loadDependencies(dir)
	if err != nil {
		return err
	}
	today, err := deps.read(dir, promised)
	if err != nil {
		return err
	}
	if err := errors.Join(today.errors...); err != nil {
		return err
	}
	var found []error
	for _, folder := range releases {
		// A release may import what is no longer a dependency. That is an error only where its API
		// shows such a type, which then counts as changed.
		old, err := deps.read(folder, promised)
		if err != nil {
			return err
		}
		name := filepath.Base(folder)
		for _, fault := range judge(compare(old, today), listed(string(text), name)) {
			found = append(found, fmt.Errorf("%s: %s", name, fault))
		}
	}
	return errors.Join(found...)
}
