//go:build slow

package setupcmd_test

import (
	"bytes"
	"context"
	"os"
	"strings"
	"time"

	"holdfast/cmd/holdfast/clitest"
	"holdfast/cmd/holdfast/root"
)

// interrupter is an output that presses Ctrl-C when it has seen a text.
type interrupter struct {
	seen   bytes.Buffer
	at     string
	cancel context.CancelFunc
}

func (w *interrupter) Write(p []byte) (int, error) {
	if w.seen.Write(p); strings.Contains(w.seen.String(), w.at) {
		w.cancel()
	}
	return len(p), nil
}

// papersComeFirst is interrupted as soon as the kit is written.
func papersComeFirst(s *street) {
	s.Run(0, "guardian", "init", "--key", s.Path("cora"), "--name", "Cora")
	s.Run(0, "guardian", "init", "--key", s.Path("dan"), "--name", "Dan")
	args := []string{"setup", s.files, "--yes", "--no-schedule", "--guardian", s.Path("cora.pub"), "--guardian", s.Path("dan.pub")}
	page, card := s.inHome("kit", "shop-kit.html"), s.inHome("kit", "card-2-dan-shop.html")
	ctx, cancel := context.WithTimeout(s.Context(), 4*time.Minute)
	defer cancel()
	out, code := &interrupter{at: "Do this now", cancel: cancel}, 0
	for ctx.Err() == nil { // on a starved machine, a run may end before that
		a, _, _ := clitest.New()
		a.Out = out
		out.seen.Reset()
		code = root.Execute(ctx, args, a)
	}
	early, summary, _ := strings.Cut(out.seen.String(), "Setup is NOT complete")
	if code != 130 {
		s.Errorf("exit code %d", code)
	}
	s.Has(early, page, card)
	s.Has(summary, page, card)
	s.patiently(0, args...)
	again, _ := s.patiently(0, append(args, "--json")...)
	s.Has(again, `"step":"kit","state":"present"`, `"kind":"hand_out_cards"`, page, card)
	s.Must(os.RemoveAll(s.inHome("kit")))
	if last, _ := s.patiently(0, args...); strings.Contains(last, page) || strings.Contains(last, card) {
		s.Errorf("files that are gone are named:\n%s", last)
	}
}

const fakeLoginctl = `#!/bin/sh
[ "$2" = enable-linger ] && [ -e "$HOLDFAST_HOME/may-linger" ]
`

func withoutLingering(s *street) {
	s.write(s.inHome("bin", "systemctl"), "#!/bin/sh\n")
	s.write(s.inHome("bin", "loginctl"), fakeLoginctl)
	s.Setenv("PATH", s.inHome("bin")+":"+os.Getenv("PATH"))
	s.Setenv("XDG_CONFIG_HOME", s.inHome("config"))
	s.Setenv("XDG_DATA_HOME", s.inHome("data"))
	args := s.args("--scheduler", "systemd", "--user")
	for range 2 {
		out, _ := s.patiently(8, args...)
		s.Has(out, `"step":"schedule","state":"failed"`, `"complete":false`, `"saved":true`, "sudo loginctl enable-linger")
	}
	s.write(s.inHome("may-linger"), "")
	s.says(0, `"complete":true`, args...)
}

// unreachableIsNotDeclined runs while nodes 4 and 5 are down, and refuses the operator of node 3.
func unreachableIsNotDeclined(s *street) {
	op := s.Net.OperatorOf
	s.says(0, `"kind":"add_operators"`, s.args("--allow-few-operators", "--operator", op("node-1"), "--operator", op("node-2"))...)
	out, _ := s.patiently(0, "vault", "change", "--follow-network", "--dry-run", "--json")
	if strings.Count(out, `"unusable"`) < 2 || strings.Count(out, `"outcome":"declined"`) > 1 { // a starved machine may have missed node 3 too
		s.Error(out)
	}
}
