package main

import (
	"bufio"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
)

// event is a line of go test -json; see go doc test2json.
type event struct {
	Action, Package, Test, Output string
	Elapsed                       float64 // seconds
}

// endsAllTests reports whether the output is the line that a program prints after its last test.
func (e event) endsAllTests() bool {
	return e.Test == "" && (e.Output == "PASS\n" || e.Output == "FAIL\n")
}

// isLog reports whether the output has the form of the testing package's own lines.
func (e event) isLog() bool { return isFrame(e.Output) || strings.HasPrefix(e.Output, "    ") }

// isFrame reports whether a line announces a test or its result.
func isFrame(line string) bool {
	return strings.HasPrefix(line, "=== ") || strings.HasPrefix(line, "--- ")
}

type timing struct {
	name    string
	seconds float64
}

type report struct {
	out             io.Writer
	running         map[string][]event // by package, its output so far
	results         map[string]string  // by package and test: pass, fail or skip
	packages, tests []timing
	failed          []string
	skipped         []skip

	passed      io.Writer // gets the name of each package that need not run again
	allowed     allowedSkips
	checksSkips bool
}

func newReport(out io.Writer) *report {
	return &report{out: out, passed: io.Discard, running: map[string][]event{}, results: map[string]string{}}
}

// read passes on the lines that are not events.
func (r *report) read(in io.Reader) error {
	lines := bufio.NewScanner(in)
	lines.Buffer(nil, 64<<20)
	for lines.Scan() {
		var e event
		if json.Unmarshal(lines.Bytes(), &e) != nil {
			e = event{Action: "build-output", Output: lines.Text() + "\n"}
		}
		r.add(e)
	}
	for _, name := range slices.Sorted(maps.Keys(r.running)) {
		r.endPackage(event{Action: "fail", Package: name})
	}
	return lines.Err()
}

func (r *report) add(e event) {
	switch e.Action {
	case "build-output":
		fmt.Fprint(r.out, e.Output)
	case "start", "output":
		r.running[e.Package] = append(r.running[e.Package], e)
	case "pass", "fail", "skip":
		if e.Test == "" {
			r.endPackage(e)
		} else {
			r.endTest(e)
		}
	}
}

// endTest ranks subtests too, because a test's own time leaves out those that are parallel.
func (r *report) endTest(e event) {
	name := e.Package + " " + e.Test
	r.results[name] = e.Action
	r.tests = append(r.tests, timing{name, e.Elapsed})
	switch e.Action {
	case "fail":
		r.failed = append(r.failed, name)
	case "skip":
		r.noteSkip(e)
	}
}

// endPackage prints the last line of a package that has passed. Of any other it prints all output, except that
// of tests which have passed or were skipped. So a test that has crashed or hung is shown too.
//
// The message of a crash is attributed to the test that was named last, which may have passed. So if the program
// has died, only the logs of such tests are left out.
func (r *report) endPackage(end event) {
	output := r.running[end.Package]
	delete(r.running, end.Package)
	r.packages = append(r.packages, timing{end.Package, end.Elapsed})
	if end.Action == "fail" {
		r.failed = append(r.failed, end.Package)
	} else {
		output = output[max(0, len(output)-1):]
	}
	if end.Action == "pass" && !r.hasUnlistedSkip(end.Package) {
		fmt.Fprintln(r.passed, end.Package)
	}
	died := !slices.ContainsFunc(output, event.endsAllTests)
	for _, e := range output {
		result := r.results[e.Package+" "+e.Test]
		mayBeCrash := died && !e.isLog()
		if result == "" || result == "fail" || mayBeCrash {
			fmt.Fprint(r.out, e.Output)
		}
	}
}

func (r *report) printSlowest(n int) {
	r.printRanking("packages", r.packages, n)
	r.printRanking("tests", r.tests, n)
}

func (r *report) printRanking(what string, all []timing, n int) {
	slices.SortStableFunc(all, func(a, b timing) int { return cmp.Compare(b.seconds, a.seconds) })
	fmt.Fprintf(r.out, "\nthe slowest of %d %s:\n", len(all), what)
	for _, t := range all[:max(0, min(n, len(all)))] {
		fmt.Fprintf(r.out, "%7.1f s  %s\n", t.seconds, t.name)
	}
}

func (r *report) verdict() error {
	switch {
	case len(r.failed) > 0:
		return fmt.Errorf("\nfailed:\n  %s", strings.Join(r.failed, "\n  "))
	case len(r.packages) == 0:
		return errors.New("no package was tested; the input must come from go test -json")
	}
	return nil
}
