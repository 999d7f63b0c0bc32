//go:build slow

package restore

import (
	"errors"
	"fmt"
	"os"
	"testing"
)

func TestReportEmptiesNoStream(t *testing.T) {
	log, err := os.CreateTemp(t.TempDir(), "log")
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	r := ReportAt(fmt.Sprint("/dev/fd/", log.Fd()), t.TempDir(), func([]byte) bool { return false })
	_, err = log.WriteString("yesterday\n")
	err = errors.Join(err, r.Begin())
	fmt.Fprintln(r, "today")
	err = errors.Join(err, r.Close())
	if p, _ := os.ReadFile(log.Name()); err != nil || string(p) != "yesterday\ntoday\n" {
		t.Errorf("%q, %v", p, err)
	}
}
