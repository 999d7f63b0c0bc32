//go:build unix

package shell

import (
	"context"
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

func TestHookFailsWithAnyPartOfAPipeline(t *testing.T) {
	if _, err := exec.LookPath("bash"); err != nil {
		t.Skip("needs bash")
	}
	for hook, passes := range map[string]bool{"true | cat": true, "false | cat": false, "false | cat\ntrue": false} {
		if err := (Hook{Text: hook}).Run(t.Context()); (err == nil) != passes {
			t.Errorf("%q: %v", hook, err)
		}
	}
}

func TestOutputKeepsItsEnd(t *testing.T) {
	defer func(f *os.File) { os.Stderr = f }(os.Stderr)
	os.Stderr = nil // every write fails
	var out output
	for _, text := range []string{strings.Repeat("x", 2*tailLimit), "database is locked"} {
		if n, err := out.Write([]byte(text)); n != len(text) || err != nil {
			t.Fatal(n, err)
		}
	}
	if len(out.tail) != tailLimit || !strings.HasSuffix(string(out.tail), "xdatabase is locked") {
		t.Errorf("%d bytes: %.30q", len(out.tail), out.tail)
	}
}

// TestUndoChild is the process whose hooks TestUndoCompletes watches.
func TestUndoChild(t *testing.T) {
	after := os.Getenv("TEST_AFTER")
	if after == "" {
		t.Skip("runs only as a child")
	}
	ctx, undo := Owe(t.Context(), Hook{Text: after, Env: []string{"BY=standby"}})
	_ = undo.Do(ctx, Hook{Text: os.Getenv("TEST_BEFORE")}) // some cases stop it
	if os.Getenv("TEST_PANIC") != "" {
		go panic("in another goroutine")
		select {}
	}
	if err := undo.Run(context.WithoutCancel(ctx), []string{"BY=parent"}); err != nil {
		t.Fatal(err)
	}
}

// A megabyte of output is through only when the parent reads it, so the parent knows by then that the hook runs.
func TestUndoCompletes(t *testing.T) {
	const start = "echo starting; echo starting >&2; echo $BY >&3"
	for name, c := range map[string]struct{ before, after, env, log, want string }{
		"nothing":                      {want: "parent\n"},
		"full log":                     {log: "/dev/full", want: "parent\n"},
		"quit":                         {before: "kill -QUIT $PPID; exec sleep 600", want: "parent\n"},
		"more signals":                 {before: "kill $PPID; exec sleep 600", after: "kill $PPID; kill -INT $PPID;", want: "parent\n"},
		"signal to the hook":           {after: "if mkdir once; then kill $$; fi;", want: "parent\n"},
		"panic":                        {env: "TEST_PANIC=1", want: "standby\n"},
		"panic with a full log":        {env: "TEST_PANIC=1", log: "/dev/full", want: "standby\n"},
		"killed during the undo hook":  {after: "head -c 1000000 /dev/zero; kill -9 $PPID; head -c 1000000 /dev/zero;", want: "parent\n"},
		"killed during the first hook": {before: "head -c 1000000 /dev/zero; kill -9 $PPID; exec sleep 600", want: "standby\n"},
	} {
		t.Run(name, func(t *testing.T) {
			closed, log, err := os.Pipe()
			if err := errors.Join(err, closed.Close()); err != nil {
				t.Fatal(err)
			}
			defer log.Close()
			if c.log != "" {
				if log, err = os.OpenFile(c.log, os.O_WRONLY, 0); err != nil {
					t.Skip(err)
				}
				defer log.Close()
			}
			r, w, err := os.Pipe()
			if err != nil {
				t.Fatal(err)
			}
			defer r.Close()
			program, _ := filepath.Abs(os.Args[0])
			child := exec.Command(program, "-test.run=^TestUndoChild$")
			child.Env = append(os.Environ(), "TEST_BEFORE="+c.before, "TEST_AFTER="+c.after+start, c.env)
			child.Dir, child.Stderr, child.ExtraFiles = t.TempDir(), log, []*os.File{w}
			if err := errors.Join(child.Start(), w.Close()); err != nil {
				t.Fatal(err)
			}
			got, err := io.ReadAll(r) // until the last process has ended
			if ended := child.Wait(); string(got) != c.want || err != nil {
				t.Errorf("the hook completed as %q, want %q; %v, %v", got, c.want, err, ended)
			}
		})
	}
}
