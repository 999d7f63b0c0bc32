//go:build slow

package main

import (
	"context"
	"strconv"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/internal/notify/mailtest"
	"holdfast/node/nodeconfig"
	"holdfast/testnet"
)

// TestMail runs testdata/mail on four nodes in this process, of which two write to guardians. Its commands are
//
//	codes ADDRESS N        waits for N codes, and sets $CODE1 and so on
//	letters ADDRESS TEXT N waits for N letters with a text, and prints them
//	hang                   makes the mail server fall silent
//	hanging ADDRESS N      waits until N mails hang
func TestMail(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, "starts the program many times")
	post := mailtest.Start(t)
	n, err := testnet.InProcess(t.Context(), testnet.Config{Dir: t.TempDir(), Nodes: 4, Node: func(name string, c *nodeconfig.Config) {
		if strings.HasSuffix(name, "1") || strings.HasSuffix(name, "2") {
			c.Notify = post.Route()
		}
	}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := n.Down(context.Background()); err != nil {
			t.Error(err)
		}
	})
	count := func(ts *testscript.TestScript, args []string) int {
		n, err := strconv.Atoi(args[len(args)-1])
		ts.Check(err)
		return n
	}
	testscript.Run(t, testscript.Params{
		Dir:   "testdata/mail",
		Setup: func(e *testscript.Env) error { e.Setenv("BOOTSTRAP", n.BootstrapFile()); return nil },
		Cmds: map[string]func(ts *testscript.TestScript, neg bool, args []string){
			"code": expectCode, "fields": expectFields,
			"codes": func(ts *testscript.TestScript, _ bool, args []string) {
				for i, code := range post.Codes(scriptTB{t, ts}, args[0], count(ts, args)) {
					ts.Setenv("CODE"+strconv.Itoa(i+1), code)
				}
			},
			"letters": func(ts *testscript.TestScript, _ bool, args []string) {
				for _, l := range post.Await(scriptTB{t, ts}, args[0], args[1], count(ts, args)) {
					ts.Stdout().Write([]byte(l.Subject + "\n" + l.Body))
				}
			},
			"hang": func(*testscript.TestScript, bool, []string) { post.Hang() },
			"hanging": func(ts *testscript.TestScript, _ bool, args []string) {
				post.AwaitFailures(scriptTB{t, ts}, args[0], count(ts, args))
			},
		},
	})
}

// scriptTB lets a helper end a script, which runs as a subtest.
type scriptTB struct {
	testing.TB
	script *testscript.TestScript
}

func (s scriptTB) Fatalf(format string, args ...any) { s.script.Fatalf(format, args...) }

// TestNodeMail runs testdata/nodemail, where $SMTP is a mail server. Its command "letters ADDRESS N" waits for N test messages.
func TestNodeMail(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, "starts the program many times")
	post := mailtest.Start(t)
	testscript.Run(t, testscript.Params{
		Dir:   "testdata/nodemail",
		Setup: func(e *testscript.Env) error { e.Setenv("SMTP", post.Addr()); return nil },
		Cmds: map[string]func(ts *testscript.TestScript, neg bool, args []string){
			"code": expectCode, "fields": expectFields, "defer": runAtEnd,
			"letters": func(ts *testscript.TestScript, _ bool, args []string) {
				n, err := strconv.Atoi(args[1])
				ts.Check(err)
				post.Await(scriptTB{t, ts}, args[0], "letters to guardians", n)
			},
			"refuse": func(_ *testscript.TestScript, neg bool, _ []string) { post.Refuse(!neg) },
		},
	})
}
