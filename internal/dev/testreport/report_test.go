package main

import (
	"strings"
	"testing"
)

const passing = `{"Action":"start","Package":"a"}
{"Action":"output","Package":"a","Test":"TestQuick","Output":"chatter\n"}
{"Action":"pass","Package":"a","Test":"TestQuick","Elapsed":0.1}
{"Action":"pass","Package":"a","Test":"TestSlow","Elapsed":7}
{"Action":"output","Package":"a","Output":"PASS\n"}
{"Action":"output","Package":"a","Output":"ok  \ta\t7.1s\n"}
{"Action":"pass","Package":"a","Elapsed":7.1}
`

func run(t *testing.T, input string) (string, error) {
	t.Helper()
	var out strings.Builder
	r := newReport(&out)
	if err := r.read(strings.NewReader(input)); err != nil {
		t.Fatal(err)
	}
	r.printSlowest(1)
	return out.String(), r.verdict()
}

func TestAPassingRunIsRanked(t *testing.T) {
	const want = "ok  \ta\t7.1s\n\nthe slowest of 1 packages:\n    7.1 s  a\n\nthe slowest of 2 tests:\n    7.0 s  a TestSlow\n"
	if got, err := run(t, passing); got != want || err != nil {
		t.Errorf("%q, %v", got, err)
	}
}

func TestEveryKindOfFailureIsShown(t *testing.T) {
	const (
		others = `{"Action":"output","Package":"b","Test":"TestFine","Output":"    b_test.go:7: chatter\n"}
			{"Action":"pass","Package":"b","Test":"TestFine"}` + "\n"
		cause  = `{"Action":"output","Package":"b","Test":"TestBad","Output":"the cause\n"}` + "\n"
		failed = `{"Action":"fail","Package":"b"}`
	)
	for kind, input := range map[string]string{
		"a failed test":  others + cause + `{"Action":"fail","Package":"b","Test":"TestBad"}` + "\n" + failed,
		"a crash":        others + cause + failed,
		"a leak":         others + `{"Action":"output","Package":"b","Output":"the cause\n"}` + "\n" + failed,
		"a failed build": `{"Action":"build-output","ImportPath":"b","Output":"the cause\n"}` + "\n" + failed,
		"a cut-off run":  others + cause,
	} {
		if got, err := run(t, passing+input); err == nil || !strings.Contains(got, "the cause") || strings.Contains(got, "chatter") {
			t.Errorf("%s: %q, %v", kind, got, err)
		}
	}
	if got, err := run(t, "go: unknown flag\n"); err == nil || !strings.Contains(got, "unknown flag") {
		t.Errorf("without events: %q, %v", got, err)
	}
}

func TestACrashAfterATestThatPassedIsShown(t *testing.T) {
	const (
		fine = `{"Action":"output","Package":"b","Test":"TestFine","Output":"    b_test.go:7: TestFine logs\n"}
			{"Action":"output","Package":"b","Test":"TestFine","Output":"--- PASS: TestFine (0.00s)\n"}
			{"Action":"output","Package":"b","Test":"TestFine","Output":"fatal error: fault\n"}
			{"Action":"output","Package":"b","Test":"TestFine","Output":"\tb.go:9\n"}
			{"Action":"pass","Package":"b","Test":"TestFine"}` + "\n"
		ended  = `{"Action":"output","Package":"b","Output":"FAIL\n"}` + "\n"
		failed = `{"Action":"output","Package":"b","Output":"FAIL\tb\t1s\n"}
			{"Action":"fail","Package":"b"}`
	)
	if got, err := run(t, fine+failed); err == nil || !strings.HasPrefix(got, "fatal error: fault\n\tb.go:9\nFAIL\tb") {
		t.Errorf("a program that died: %q, %v", got, err)
	}
	if got, err := run(t, fine+ended+failed); err == nil || !strings.HasPrefix(got, "FAIL\nFAIL\tb") {
		t.Errorf("a program that ran all its tests: %q, %v", got, err)
	}
}

func TestOnlyWholePassesAreRecorded(t *testing.T) {
	const input = `{"Action":"skip","Package":"m/listed","Test":"TestRoot"}
		{"Action":"pass","Package":"m/listed"}
		{"Action":"skip","Package":"m/unlisted","Test":"TestRoot"}
		{"Action":"pass","Package":"m/unlisted"}
		{"Action":"fail","Package":"m/failed"}
		{"Action":"start","Package":"m/interrupted"}`
	var passed strings.Builder
	r := newReport(new(strings.Builder))
	r.passed = &passed
	r.allow(allowedSkips{{"listed", "TestRoot"}})
	if err := r.read(strings.NewReader(passing + input)); err != nil || passed.String() != "a\nm/listed\n" {
		t.Errorf("recorded are %q: %v", passed.String(), err)
	}
}
