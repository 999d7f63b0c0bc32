package main

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"holdfast/vault"
)

// A vault whose words would replace its kit is not made, however the one file is named.
func TestKitAndWordsAreTwoFiles(t *testing.T) {
	t.Setenv("HOLDFAST_HOME", t.TempDir())
	dir := t.TempDir()
	t.Chdir(dir)
	if err := os.Mkdir("in", 0o700); err != nil {
		t.Fatal(err)
	}
	links := os.Symlink(dir, filepath.Join("in", "link")) == nil
	for words, one := range map[string]bool{
		"shop-kit.txt": true, "./in/../shop-kit.txt": true, filepath.Join(dir, "shop-kit.txt"): true, "in/link/shop-kit.txt": links, "Shop-Kit.txt": true,
		"in/shop-kit.txt": false, "words.txt": false, "": false,
	} {
		f := createFlags{phraseOut: words, yes: true}
		a, _, _ := testApp()
		err := a.create(context.Background(), vault.CreateOptions{Name: "shop"}, f)
		if err == nil || strings.Contains(err.Error(), "are one file") != one || one && explain(err).exit != exitUsage {
			t.Errorf("--phrase-out %q: %v", words, err)
		}
	}
}
