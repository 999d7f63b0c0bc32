package main

import (
	"strings"
	"testing"
)

func TestOnlyAListedTestMaySkip(t *testing.T) {
	const input = `{"Action":"output","Package":"holdfast/a/b","Test":"TestPage/2","Output":"    page_test.go:9: no browser\n"}
		{"Action":"output","Package":"holdfast/a/b","Test":"TestPage/2","Output":"--- SKIP: TestPage/2 (0.00s)\n"}
		{"Action":"skip","Package":"holdfast/a/b","Test":"TestPage/2"}
		{"Action":"pass","Package":"holdfast/a/b"}
		{"Action":"skip","Package":"holdfast/without/tests"}`
	for list, passes := range map[string]bool{
		"":                          false,
		"# a/b TestPage/2 a reason": false,
		"a TestPage/2 a reason":     false,
		"a/b TestPage a reason":     false,
		"a/b TestPage/2 a reason":   true,
		"a/b TestPage/* a reason":   true,
	} {
		allowed, err := parseSkips(list)
		if err != nil {
			t.Fatal(err)
		}
		var out strings.Builder
		r := newReport(&out)
		if err := r.read(strings.NewReader(input)); err != nil {
			t.Fatal(err)
		}
		r.checkSkips(allowed, "skips")
		if err = r.verdict(); err != nil {
			out.WriteString(err.Error())
		}
		if (err == nil) != passes || !strings.Contains(out.String(), "a/b TestPage/2: page_test.go:9: no browser") {
			t.Errorf("with the list %q: %v\n%s", list, err, &out)
		}
	}
}

func TestAListedSkipNeedsAReason(t *testing.T) {
	for _, list := range []string{"\na TestPage", "\na TestPage[ a reason"} {
		if _, err := parseSkips(list); err == nil || !strings.HasPrefix(err.Error(), "line 2: ") {
			t.Errorf("%q: %v", list, err)
		}
	}
}
