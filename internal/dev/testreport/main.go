// Testreport reads the output of go test -json. It prints what a plain go test prints, and then the slowest
// packages and tests. It fails if a package has failed or has no result.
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
	flag.Parse()
	r := newReport(os.Stdout)
	if err := r.read(os.Stdin); err != nil {
		log.Fatal(err)
	}
	r.printSlowest(*slowest)
	if err := r.verdict(); err != nil {
		log.Fatal(err)
	}
}
