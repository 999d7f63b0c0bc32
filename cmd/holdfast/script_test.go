package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"holdfast/cmd/holdfast-lab/lab"
	"holdfast/cmd/holdfast/cli"
	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/vault/vaulttest"
)

// TestMain lets this test program be the shipped one, under its name: scripts run
// it, and so do the test networks that they start.
func TestMain(m *testing.M) {
	effort.Patient()
	testscript.Main(crowded{m}, map[string]func(){"holdfast": main, "holdfast-lab": func() { os.Exit(lab.Main()) }})
}

// crowded runs more scripts at once, since they mostly wait. The program itself must not parse the tests' flags.
type crowded struct{ *testing.M }

func (m crowded) Run() int {
	effort.Crowd()
	return m.M.Run()
}

// TestScripts runs testdata/script. Besides the usual commands there are
//
//	defer PROGRAM ARG...         runs it when the script has ended, however it ends
//	code NUMBER PROGRAM ARG...   runs it and expects this exit code
//	fields STREAM PATTERN...     expects a line of stdout or stderr that matches all patterns, in any order
//	example VERB...              runs the line of docs/guides/backup.md that begins so
//	exampleconfig                saves that page's holdfast.toml
//	version1                     unpacks the network of format version 1
//	oldvault GUARDIAN.pub...     creates the vault shop in the network net with a charter of version 1; writes kit.txt
//	resticfixture                unpacks the restic repositories v1 and v2
//	await FILE PATTERN           waits until a file matches
//	until PATTERN PROGRAM ARG... repeats it until its stdout or stderr matches, whatever its exit code
//	gateway FILE                 waits until the output of serve --json says ready; sets S3_URL, ADMIN_URL and a first key
//	s3 STATUS METHOD PATH ...    sends a signed request with [BODY [HEADER=VALUE...]]; the response's headers go to stderr
//	moment VARIABLE              names a second between what came before and what follows
//	provider                     serves a bucket with locks; sets BUCKET
//	webhook FILE                 appends each message to a file; sets WEBHOOK
func TestScripts(t *testing.T) {
	race.Skip(t, "starts the program hundreds of times")
	testscript.Run(t, scriptsIn(t, "testdata/script"))
}

func scriptsIn(t *testing.T, dir string) testscript.Params {
	return testscript.Params{
		Dir: dir,
		Setup: func(e *testscript.Env) error {
			e.Setenv("HOLDFAST_HOME", e.WorkDir+"/home")
			e.Setenv("HOLDFAST_CACHE", e.WorkDir+"/cache")
			e.Setenv("RECIPES", cli.Absolute("../../docs/recipes"))
			return nil
		},
		Cmds: map[string]func(ts *testscript.TestScript, neg bool, args []string){
			"defer": runAtEnd, "code": expectCode, "fields": expectFields, "example": runExample, "exampleconfig": writeExampleConfig,
			"await": awaitFile, "gateway": awaitGateway, "s3": requestS3, "moment": noteMoment,
			"provider": startProvider(t), "webhook": startWebhook, "until": repeatUntil, "oldvault": createOldVault(t),
			"resticfixture": func(ts *testscript.TestScript, _ bool, _ []string) {
				vaulttest.Unpack(t, "../../vault/carry/restic/testdata/repository.tar.zst", ts.MkAbs("."))
			},
			"version1": func(ts *testscript.TestScript, _ bool, _ []string) {
				vaulttest.Unpack(t, "../../vault/testdata/version-1.tar.zst", ts.MkAbs("."))
			},
		},
		Condition: func(name string) (bool, error) {
			if pattern, ok := strings.CutPrefix(name, "glob:"); ok {
				found, err := filepath.Glob(pattern)
				return len(found) > 0, err
			}
			if name == "root" {
				return os.Geteuid() == 0, nil
			}
			if name != "all" {
				return false, fmt.Errorf("unknown condition %q", name)
			}
			return effort.All(), nil
		},
		RequireUniqueNames: true,
	}
}

func runAtEnd(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) == 0 {
		ts.Fatalf("usage: defer PROGRAM ARG...")
	}
	cmd := exec.Command(args[0], args[1:]...)
	cmd.Dir = ts.MkAbs(".")
	cmd.Env = append(os.Environ(), "HOLDFAST_HOME="+ts.Getenv("HOLDFAST_HOME"), "HOLDFAST_CACHE="+ts.Getenv("HOLDFAST_CACHE"))
	ts.Defer(func() {
		if out, err := cmd.CombinedOutput(); err != nil {
			ts.Logf("%v: %v: %s", args, err, out)
		}
	})
}

func expectCode(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) < 2 {
		ts.Fatalf("usage: code NUMBER PROGRAM ARG...")
	}
	want, err := strconv.Atoi(args[0])
	ts.Check(err)
	got := 0
	if err := ts.Exec(args[1], args[2:]...); err != nil {
		var exit *exec.ExitError
		if !errors.As(err, &exit) {
			ts.Fatalf("%v", err)
		}
		got = exit.ExitCode()
	}
	if got != want {
		ts.Fatalf("exit code %d, not %d", got, want)
	}
}

func repeatUntil(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) < 2 {
		ts.Fatalf("usage: until PATTERN PROGRAM ARG...")
	}
	pattern, err := regexp.Compile("(?m)" + args[0])
	ts.Check(err)
	tick, end := time.NewTicker(500*time.Millisecond), time.Now().Add(2*time.Minute)
	defer tick.Stop()
	for ; time.Now().Before(end); <-tick.C {
		err = ts.Exec(args[1], args[2:]...)
		if pattern.MatchString(ts.ReadFile("stdout") + ts.ReadFile("stderr")) {
			return
		}
	}
	ts.Fatalf("no match for %#q; the last run ended with %v", args[0], err)
}

func expectFields(ts *testscript.TestScript, neg bool, args []string) {
	if len(args) < 2 {
		ts.Fatalf("usage: fields STREAM PATTERN...")
	}
	found := false
	for line := range strings.Lines(ts.ReadFile(args[0])) {
		lacks := func(pattern string) bool { return !regexp.MustCompile(pattern).MatchString(line) }
		found = found || !slices.ContainsFunc(args[1:], lacks)
	}
	if found == neg {
		ts.Fatalf("a line of %s matches all of %q: %v", args[0], args[1:], found)
	}
}
