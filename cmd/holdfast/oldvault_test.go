package main

import (
	"strings"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"holdfast/ledger"
	"holdfast/vault"
	"holdfast/vault/guardian"
	"holdfast/vault/local"
)

// createOldVault makes what no command makes: a vault with a charter of version 1.
func createOldVault(t *testing.T) func(*testscript.TestScript, bool, []string) {
	return func(ts *testscript.TestScript, _ bool, guardianFiles []string) {
		const day = 24 * time.Hour
		files := &local.KitFiles{Kit: ts.MkAbs("kit.txt")}
		c := vault.CreateOptions{
			Name: "shop", Version: ledger.CharterV1, Bootstrap: strings.Fields(ts.ReadFile("net/bootstrap")),
			Retention: 30 * day, Cooling: 14 * day, Trash: 7 * day, Device: "machine", Rights: ledger.Full, KeepKit: files.Write,
		}
		for _, file := range guardianFiles {
			public, err := guardian.ReadPublic(ts.MkAbs(file))
			ts.Check(err)
			c.Guardians = append(c.Guardians, public)
		}
		c.Threshold = len(c.Guardians)
		home := local.Home{Dir: ts.Getenv("HOLDFAST_HOME"), Cache: ts.Getenv("HOLDFAST_CACHE")}
		_, _, err := vault.Create(t.Context(), home, c)
		ts.Check(err)
	}
}
