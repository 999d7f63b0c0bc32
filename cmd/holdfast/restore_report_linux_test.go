package main

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"
)

func TestReportEmptiesNoStream(t *testing.T) {
	log, err := os.CreateTemp(t.TempDir(), "log")
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	a, _, _ := testApp()
	f := restoreFlags{report: fmt.Sprint("/dev/fd/", log.Fd())}
	f.options.Target = t.TempDir()
	report := a.newReport(f)
	_, err = log.WriteString("yesterday\n")
	err = errors.Join(err, report.begin(), report.finish(nil))
	if p, _ := os.ReadFile(log.Name()); err != nil || !strings.HasPrefix(string(p), "yesterday\n{") {
		t.Errorf("%q, %v", p, err)
	}
}
