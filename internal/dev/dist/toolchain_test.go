//go:build slow

package main

import (
	"os"
	"testing"
)

func TestAnOlderGoIsRefused(t *testing.T) {
	const module = "module m\ngo 1.26.8\ntoolchain go1.26.12\n"
	for used, isFit := range map[string]bool{
		"go1.26.8\n": false, "go1.26.9": false, "devel": false,
		"go1.26.12\n": true, "go1.26.12 X:nodwarf5": true, "go1.26.13": true, "go1.27.0": true,
	} {
		if err := judgeToolchain([]byte(module), used); (err == nil) != isFit {
			t.Errorf("%q: %v", used, err)
		}
	}
	if judgeToolchain([]byte("module m\ngo 1.26.8\n"), "go1.27.0") == nil {
		t.Error("a module without a toolchain line is accepted")
	}
	own, err := os.ReadFile("../../../go.mod")
	if err != nil {
		t.Fatal(err)
	}
	if judgeToolchain(own, "go1.27.0") == nil {
		t.Error("go.mod allows a release with a Go that lacks its patches")
	}
}
