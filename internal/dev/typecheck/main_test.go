package main

import (
	"os"
	"strings"
	"testing"
	"testing/fstest"
)

func TestErrorOnOneSystem(t *testing.T) {
	dir := t.TempDir()
	err := os.CopyFS(dir, fstest.MapFS{
		"go.mod":     {Data: []byte("module example\n\ngo 1.24\n")},
		"a.go":       {Data: []byte("package a\n\nfunc F() { onlyOnLinux() }\n")},
		"a_linux.go": {Data: []byte("package a\n\nfunc onlyOnLinux() {}\n")},
	})
	if err != nil {
		t.Fatal(err)
	}
	if err := check(dir, "linux/arm64"); err != nil {
		t.Errorf("linux: %v", err)
	}
	if err := check(dir, "windows/amd64"); err == nil || !strings.Contains(err.Error(), "undefined: onlyOnLinux") {
		t.Errorf("windows: %v", err)
	}
}
