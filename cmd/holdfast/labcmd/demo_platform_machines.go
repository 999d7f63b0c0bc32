package labcmd

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"holdfast/health/lossalarm"
	"holdfast/internal/prose"
	"holdfast/internal/system/sockets"
	"holdfast/s3key"
)

// This file runs the commands of demo --platform, and shows them.

const noteWidth = 76 // leaves room for the indentation in 80 columns

// attempt does nothing after a failure.
func (d *platformDay) attempt(do func() error) {
	if d.failed == nil {
		d.failed = do()
	}
}

func (d *platformDay) tell(format string, args ...any) {
	lines := []string{fmt.Sprintf(format, args...)}
	if d.failed != nil {
		return
	} else if !d.JSON {
		lines = prose.Fold(lines[0], "    ", noteWidth)
	}
	for _, line := range lines {
		d.note("%s", line)
	}
}

// typeAt shows a command, and returns it ready to start. No alarm of it goes to the user's own routes.
func (d *platformDay) typeAt(ctx context.Context, machine, line string, said io.Writer) *exec.Cmd {
	d.tell("%s$ holdfast %s", machine, line)
	cmd := d.command(ctx, machine, strings.Fields(line)...)
	cmd.Dir, cmd.Stderr, cmd.Env = d.dir, said, append(cmd.Env, "HOLDFAST_CONFIG=", "HOLDFAST_VAULT=")
	return cmd
}

// enter runs a command, and returns how long it took. Keys that it prints are added to keys.
func (d *platformDay) enter(ctx context.Context, machine, line string, keys ...*[]s3key.Key) time.Duration {
	began := time.Now()
	for text := range bytes.Lines(d.output(ctx, machine, line)) {
		var k struct {
			ID     string `json:"access_key_id"`
			Secret string `json:"secret_access_key"`
		}
		if len(keys) > 0 && json.Unmarshal(text, &k) == nil && k.Secret != "" {
			*keys[0] = append(*keys[0], s3key.Key(k))
		}
	}
	return d.showTime(began)
}

// output runs a command, and returns its JSON lines.
func (d *platformDay) output(ctx context.Context, machine, line string) (out []byte) {
	d.attempt(func() (err error) {
		var said bytes.Buffer
		if out, err = d.typeAt(ctx, machine, line, &said).Output(); err != nil {
			return fmt.Errorf("holdfast %s: %w: %s", line, err, prose.OneLine(said.String()))
		}
		return nil
	})
	return out
}

// showTime returns the time since a command began, and prints it unless it is short.
func (d *platformDay) showTime(began time.Time) time.Duration {
	took := time.Since(began)
	if took >= 3*time.Second {
		d.tell("    (%s)", prose.FormatSpan(took))
	}
	return took
}

// issueKeys makes the platform's access key, and derives each merchant's from it.
func (d *platformDay) issueKeys(ctx context.Context, machine string) {
	var list bytes.Buffer
	for m := range d.files {
		list.WriteString(shopsBucket + "/" + prefixOf(m) + "\n")
	}
	var keys []s3key.Key
	d.attempt(func() error { return os.WriteFile(filepath.Join(d.dir, "merchants.txt"), list.Bytes(), 0o600) })
	d.enter(ctx, machine, "s3 key add platform --allow all:"+shopsBucket, &keys)
	d.enter(ctx, machine, "s3 key derive platform --prefixes merchants.txt --for 90d", &keys)
	d.attempt(func() error {
		if len(keys) != 1+len(d.files) {
			return fmt.Errorf("%d keys were printed for %d merchants", len(keys), len(d.files))
		}
		d.parent, d.keys = keys[0], keys[1:]
		return nil
	})
}

// serverState has the fields of a gateway's JSON lines that the story needs.
type serverState struct {
	Listen   string `json:"listen"`
	Ready    bool   `json:"ready"`
	Writable bool   `json:"writable"`
	Standby  bool   `json:"standby"`
}

// server is a running holdfast serve s3.
type server struct {
	serverState // at the end of its start
	process     *os.Process
	ended       chan struct{}
}

func (s *server) kill() {
	_ = s.process.Kill() // it may have ended
	<-s.ended
}

// serve starts a gateway, and waits for a state.
func (d *platformDay) serve(ctx context.Context, machine, flags string, awaited func(serverState) bool) *server {
	s, began := &server{ended: make(chan struct{})}, time.Now()
	d.attempt(func() error {
		var said bytes.Buffer
		cmd := d.typeAt(ctx, machine, "serve s3 "+flags, &said)
		cmd.Args, cmd.Cancel = append(cmd.Args, "--listen=127.0.0.1:0"), func() error { return cmd.Process.Kill() }
		out, err := cmd.StdoutPipe()
		if err != nil {
			return err
		}
		if err := cmd.Start(); err != nil {
			return err
		}
		s.process, d.servers = cmd.Process, append(d.servers, s)
		for lines := json.NewDecoder(out); err == nil && !awaited(s.serverState); {
			err = lines.Decode(&s.serverState)
		}
		go func() {
			defer close(s.ended)
			_, _ = io.Copy(io.Discard, out)
			_ = cmd.Wait() // a kill is the usual end
		}()
		if err != nil {
			s.kill()
			return fmt.Errorf("the gateway on %s has ended: %s", machine, prose.OneLine(said.String()))
		}
		return nil
	})
	d.showTime(began)
	return s
}

// openRoute gives the trustee a webhook on loopback, which passes on the first alarm of a loss. It closes when ctx ends.
func (d *platformDay) openRoute(ctx context.Context) error {
	l, err := sockets.Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	alarms := make(chan string, 1)
	hook := &http.Server{ReadHeaderTimeout: time.Minute, Handler: http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		var m struct {
			Kind    string `json:"kind"`
			Message string `json:"message"`
		}
		err := json.NewDecoder(io.LimitReader(r.Body, 1<<20)).Decode(&m)
		isOnlySlow := strings.Contains(m.Message, "--only "+lossalarm.UnreadID)
		if err == nil && m.Kind == "trustee_loss" && !isOnlySlow {
			select {
			case alarms <- prose.OneLine(m.Message):
			default:
			}
		}
	})}
	go func() { _ = hook.Serve(l) }()
	context.AfterFunc(ctx, func() { _ = hook.Close() })
	d.alarms = alarms
	route := fmt.Appendf(nil, "[notify]\nwebhook = \"http://%s/\"\n", l.Addr())
	return os.WriteFile(filepath.Join(d.dir, trustee, "home", "holdfast.toml"), route, 0o600)
}

// awaitCensus waits until the trustee has counted the bucket once. A real one has done so long before the day.
func (d *platformDay) awaitCensus(ctx context.Context) error {
	hasItems := regexp.MustCompile(`"Items":[1-9]`) // a look that has failed leaves 0
	for began := time.Now(); time.Since(began) < trusteePatience && ctx.Err() == nil; passSecond(ctx) {
		counted, _ := os.ReadFile(filepath.Join(d.dir, trustee, "home", "vaults", demoVault, "trustee-censuses")) // it may not exist yet
		if hasItems.Match(counted) {
			return nil
		}
	}
	return errors.New("the trustee has not counted the bucket")
}
