package main

import (
	"errors"
	"fmt"
	"go/version"
	"os"
	"strings"

	"golang.org/x/mod/modfile"
)

// checkToolchain refuses a Go that is older than go.mod's toolchain, since the program would contain its vulnerabilities.
func checkToolchain() error {
	module, err := os.ReadFile("go.mod")
	if err != nil {
		return err
	}
	used, err := output(nil, "go", "env", "GOVERSION")
	if err != nil {
		return err
	}
	return judgeToolchain(module, used)
}

// judgeToolchain takes the content of go.mod, and the output of "go env GOVERSION".
func judgeToolchain(module []byte, goVersion string) error {
	file, err := modfile.Parse("go.mod", module, nil)
	if err != nil {
		return err
	}
	if file.Toolchain == nil {
		return errors.New("go.mod has no toolchain line, which names the oldest Go for a release")
	}
	used, _, _ := strings.Cut(strings.TrimSpace(goVersion), " ") // experiments may follow
	if least := file.Toolchain.Name; version.Compare(used, least) < 0 {
		return fmt.Errorf("a release needs %s or later, and this is %s; set GOTOOLCHAIN=auto to fetch it", least, used)
	}
	return nil
}
