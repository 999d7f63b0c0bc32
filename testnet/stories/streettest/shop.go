package streettest

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"time"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/clitest"
	"holdfast/cmd/holdfast/root"
	"holdfast/internal/dev/virtualnet"
	"holdfast/node"
	"holdfast/node/nodeconfig"
	"holdfast/node/nodehost"
	"holdfast/vault/local"
)

// Shop is one machine with its user's folders, and perhaps a node.
type Shop struct {
	Name    string
	Machine *virtualnet.Machine
	Line    virtualnet.Line // with which it was added
	Dir     string

	street   *Street
	node     *node.Node
	stopNode func() // nil unless the node runs
}

// Path returns a path in the shop's folder.
func (s *Shop) Path(name ...string) string { return filepath.Join(s.Dir, filepath.Join(name...)) }

// Home returns the folders of the shop's user.
func (s *Shop) Home() local.Home { return local.Home{Dir: s.Path("home"), Cache: s.Path("cache")} }

// NodeDir returns the folder of the shop's node.
func (s *Shop) NodeDir() string { return s.Path("node") }

// Context returns a context for work on the shop's machine.
func (s *Shop) Context() context.Context { return s.Machine.Context(s.street.Context()) }

// Result is how a command has ended.
type Result struct {
	Code     int
	Out, Err string
	Took     time.Duration
	Advice   clitest.Reported
}

// Try types a command. Commands find their folders through the environment of the process, so only one shop can
// type at a time. Shops that work at once use the library, with Home.
func (s *Shop) Try(ctx context.Context, args ...string) Result {
	a, out, errs := clitest.New()
	r := s.execute(ctx, a, args)
	r.Out, r.Err = out.String(), errs.String()
	return r
}

// execute leaves the result's texts to the caller, who has the streams.
func (s *Shop) execute(ctx context.Context, a *cli.App, args []string) Result {
	for name, value := range map[string]string{
		"HOME": s.Dir, local.EnvHome: s.Home().Dir, local.EnvCache: s.Home().Cache, nodehost.EnvDir: s.NodeDir(),
	} {
		if os.Getenv(name) != value {
			s.street.Setenv(name, value)
		}
	}
	a.Grace = local.Grace
	began := time.Now()
	code := root.Execute(s.Machine.Context(ctx), args, a)
	return Result{Code: code, Took: time.Since(began), Advice: clitest.ReportedBy(a)}
}

// Run types a command, and ends the story unless it exits with 0.
func (s *Shop) Run(args ...string) Result {
	s.street.Helper()
	r := s.Try(s.street.Context(), args...)
	if r.Code != 0 {
		s.street.Fatalf("%s: %q exits with %d after %v\n%s%s", s.Name, args, r.Code, r.Took, r.Out, r.Err)
	}
	return r
}

// Join enters the network of another shop, and starts the node.
func (s *Shop) Join(inviter *Shop, offer string) {
	s.street.Helper()
	s.enter(offer, "join", strings.TrimSpace(inviter.Run("network", "invite", s.Name).Out))
}

func (s *Shop) enter(offer string, how ...string) {
	s.street.Helper()
	listen := fmt.Sprintf("/ip4/%s/tcp/4710", s.Machine.Addr())
	s.Run(append([]string{"network"}, append(how, "--offer", offer, "--listen", listen, "--router", "off", "--no-service")...)...)
	s.StartNode()
}

// StartNode runs the node of NodeDir, which adds to the file node.log in the shop's folder.
func (s *Shop) StartNode() {
	s.street.Helper()
	log, err := os.OpenFile(s.Path("node.log"), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	s.street.Must(err)
	ctx, cancel := context.WithCancel(s.Context())
	n, err := node.Open(ctx, s.NodeDir(), node.Options{Log: slog.New(slog.NewTextHandler(log, &slog.HandlerOptions{Level: slog.LevelDebug})), Home: s.Home().Dir})
	ended := make(chan error, 1)
	s.stopNode = func() {
		cancel()
		if err == nil {
			err = <-ended
		}
		if err := errors.Join(err, log.Close()); err != nil {
			s.street.Errorf("the node of %s: %v", s.Name, err)
		}
	}
	s.street.Must(err)
	s.node = n
	go func() { ended <- n.Run(ctx) }()
}

// Shrink restarts the node with a capacity that may be less than a node can offer. So little data fills it.
func (s *Shop) Shrink(capacity int64) {
	s.street.Helper()
	s.StopNode()
	s.street.Must(nodeconfig.SetCapacity(s.NodeDir(), capacity))
	s.StartNode()
}

// HasNode reports whether the shop's node runs.
func (s *Shop) HasNode() bool { return s.stopNode != nil }

// NodeStatus returns what the running node says of itself, also while its machine hangs.
func (s *Shop) NodeStatus() node.Status { return s.node.Status(s.Context()) }

// StopNode stops the node in good order, if it runs.
func (s *Shop) StopNode() {
	if s.stopNode != nil {
		s.stopNode()
		s.stopNode = nil
	}
}

// PowerOff ends the node without a word to others. Their packets get no answer until PowerOn.
func (s *Shop) PowerOff() {
	s.Machine.SetCut(true)
	s.StopNode()
}

// PowerOn starts the machine and its node again.
func (s *Shop) PowerOn() {
	s.Machine.Reset()
	s.Machine.SetCut(false)
	s.StartNode()
}
