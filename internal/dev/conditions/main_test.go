package main

import (
	"reflect"
	"testing"
)

func TestCheck(t *testing.T) {
	for statement, want := range map[string]string{
		"_ = a && b && c":                  "",
		"_ = a && f(b || c)":               "",
		"_ = a || b && c":                  adviceMixed,
		"_ = a && !(b || c)":               adviceMixed,
		"if x, err = f(); err != nil {}":   "",
		"if s.n[i]++; len(s.n[i]) == 0 {}": "",
		"if s.done = true; s.late {}":      adviceUntested,
		"if x := f(); late {}":             adviceUntested,
		"if n++; late {}":                  adviceUntested,
	} {
		found, err := check([]byte("package p\nfunc f() {\n" + statement + "\n}"))
		var got string
		for _, f := range found {
			got += f.advice
		}
		if err != nil || got != want {
			t.Errorf("%s: got %q, %v; want %q", statement, got, err, want)
		}
	}
}

func TestAddedLines(t *testing.T) {
	got := addedLines("--- a/a.go\n+++ b/a.go\n@@ -1 +1 @@\n@@ -5,2 +4,0 @@\n@@ -9,0 +8,3 @@ func f() {\n+++ /dev/null\n@@ -1,9 +0,0 @@\n")
	if want := map[string][]lines{"a.go": {{1, 1}, {8, 10}}}; !reflect.DeepEqual(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
