// Testreport reads the output of go test -json. It prints what a plain go test prints, and then the slowest
// packages and tests. It fails if a package has failed or has no result. With -skips, it also fails if a test
// has skipped that the file does not list.
//
//	go test -json ./... | go run ./internal/dev/testreport
package main

import (
	"flag"
	"log"
	"os"
)

func main() {
	log.SetFlags(0)
	slowest := flag.Int("slowest", 20, "how many packages and tests to rank")
	skips := flag.String("skips", "", "the file that lists the tests which may skip")
	flag.Parse()
	r := newReport(os.Stdout)
	if err := r.read(os.Stdin); err != nil {
		log.Fatal(err)
	}
	if *skips != "" {
		r.checkSkips(readSkips(*skips), *skips)
	}
	r.printSlowest(*slowest)
	if err := r.verdict(); err != nil {
		log.Fatal(err)
	}
}

func readSkips(name string) allowedSkips {
	text, err := os.ReadFile(name)
	if err != nil {
		log.Fatal(err)
	}
	allowed, err := parseSkips(string(text))
	if err != nil {
		log.Fatalf("%s: %v", name, err)
	}
	return allowed
}
