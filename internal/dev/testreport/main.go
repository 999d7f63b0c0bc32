// Testreport reads the output of go test -json. It prints what a plain go test prints, and then the slowest
// packages and tests. It fails if a package has failed or has no result. With -skips, it also fails if a test
// has skipped that the file does not list. With -passed, it adds each package to a file as soon as it has passed.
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
	passed := flag.String("passed", "", "the file that gets a line for each package which has passed")
	flag.Parse()
	r := newReport(os.Stdout)
	if *skips != "" {
		r.allow(readSkips(*skips))
	}
	if *passed != "" {
		list, err := os.OpenFile(*passed, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600)
		if err != nil {
			log.Fatal(err)
		}
		r.passed = list // each line is written at once, so the program's end may close it
	}
	if err := r.read(os.Stdin); err != nil {
		log.Fatal(err)
	}
	if *skips != "" {
		r.checkSkips(r.allowed, *skips)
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
