//go:build slow

package street_test

import (
	"bufio"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p"
	"holdfast/testnet/street"
)

// The test binary also plays each host, in the role that this variable names.
const roleVariable = "HOLDFAST_STREET_ROLE"

const (
	network  = "test-street"
	sink     = "sink/1"
	patience = 3 * time.Minute
)

func TestMain(m *testing.M) {
	role := os.Getenv(roleVariable)
	if role == "" {
		os.Exit(m.Run())
	}
	play := func() error { return serve(role, os.Args[1:]) }
	if role == "client" {
		play = func() error { return call(os.Args[1], os.Args[2], p2p.Path(os.Args[3]), os.Args[4]) }
	}
	if err := play(); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func newKey() ident.PrivateKey {
	key, err := ident.GenerateKey(rand.Reader)
	if err != nil {
		panic(err)
	}
	return key
}

func until(ctx context.Context, ok func() bool) error {
	for tick := time.Tick(10 * time.Millisecond); !ok(); <-tick {
		if ctx.Err() != nil {
			return ctx.Err()
		}
	}
	return nil
}

// serve runs a node until its input ends. It prints its key and an address once others can reach it.
func serve(role string, bootstrap []string) error {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	key, now := newKey(), time.Now()
	cert, err := ledger.SignNodeCertificate(newKey(), ledger.NodeCertificate{
		Network: network, Name: role, Node: key.Public(), Vote: newKey().Public(), Zone: role,
		Serial: 1, Issued: now.UnixMilli(), Expires: now.Add(time.Hour).UnixMilli(),
	})
	if err != nil {
		return err
	}
	h, err := p2p.New(ctx, p2p.Config{
		Key: key, Network: network, Certificate: cert, Listen: []string{"/ip4/0.0.0.0/tcp/4710"}, Bootstrap: bootstrap,
		Relay: func() bool { return role == "relay" },
	})
	if err != nil {
		return err
	}
	defer h.Close()
	h.Handle(sink, func(_ context.Context, s p2p.Stream) {
		s.SetReadDeadline(time.Now().Add(patience))
		s.SetWriteDeadline(time.Now().Add(patience))
		n, _ := io.Copy(io.Discard, s)
		fmt.Fprint(s, n)
	})
	h.Start(ctx)
	h.UseRelays(role == "hidden")
	if err := until(ctx, func() bool { return ready(ctx, h, role) }); err != nil {
		return err
	}
	fmt.Println(key.Public(), h.Dialable()[0])
	_, err = io.Copy(io.Discard, os.Stdin)
	return err
}

// ready reports whether the other nodes judge h as its role says.
func ready(ctx context.Context, h *p2p.Host, role string) bool {
	if role == "relay" {
		return true
	}
	return slices.ContainsFunc(h.Known(), func(n p2p.Node) bool {
		if role == "hidden" && len(h.Relays()) == 0 {
			return false
		}
		said, err := h.DialBack(ctx, n.Certificate.Node, []uint16{4710})
		return err == nil && said.Reached == (role == "open") && said.Relayed == (role == "hidden")
	})
}

// call sends bytes to a node once it is connected by the wanted path, and prints how long that took.
// A punch may fail on a busy machine, so it begins anew until the time is up.
func call(bootstrap, to string, want p2p.Path, size string) (err error) {
	node, err := ident.ParsePublicKey(to)
	if err != nil {
		return err
	}
	for end := time.Now().Add(patience); time.Now().Before(end); {
		if err = callOnce(bootstrap, node, want, size); err == nil {
			break
		}
	}
	return err
}

func callOnce(bootstrap string, node ident.PublicKey, want p2p.Path, size string) error {
	ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
	defer cancel()
	h, err := p2p.New(ctx, p2p.Config{Key: newKey(), Bootstrap: []string{bootstrap}})
	if err != nil {
		return err
	}
	defer h.Close()
	if err := errors.Join(h.Start(ctx), send(ctx, h, node, "0")); err != nil {
		return err
	}
	if err := until(ctx, func() bool { return h.PathTo(node) == want }); err != nil {
		return fmt.Errorf("the path is %q: %w", h.PathTo(node), err)
	}
	begun := time.Now()
	if err := send(ctx, h, node, size); err != nil {
		return err
	}
	if got := h.PathTo(node); got != want {
		return fmt.Errorf("the path has become %q", got)
	}
	fmt.Println(time.Since(begun))
	return nil
}

func send(ctx context.Context, h *p2p.Host, node ident.PublicKey, size string) error {
	n, err := strconv.ParseInt(size, 10, 64)
	if err != nil {
		return err
	}
	s, err := h.Open(ctx, node, sink)
	if err != nil {
		return err
	}
	defer s.Close()
	s.SetReadDeadline(time.Now().Add(patience))
	s.SetWriteDeadline(time.Now().Add(patience))
	_, err = io.CopyN(s, rand.Reader, n)
	if err := errors.Join(err, s.CloseWrite()); err != nil {
		return err
	}
	if got, err := io.ReadAll(s); err != nil || string(got) != size {
		return fmt.Errorf("%q of %s bytes arrived: %v", got, size, err)
	}
	return nil
}

func command(role string, args ...string) *exec.Cmd {
	c := exec.Command(os.Args[0], args...)
	c.Env = append(os.Environ(), roleVariable+"="+role)
	return c
}

// node starts a node on a host, and returns its key and an address.
func node(t testing.TB, on *street.Host, role string, bootstrap ...string) (key, addr string) {
	t.Helper()
	c := command(role, bootstrap...)
	c.Stderr = os.Stderr
	in, errIn := c.StdinPipe()
	out, errOut := c.StdoutPipe()
	if err := errors.Join(errIn, errOut, on.Start(c)); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { in.Close(); c.Wait() })
	if _, err := fmt.Fscan(bufio.NewReader(out), &key, &addr); err != nil {
		t.Fatalf("the %s node did not come up: %v", role, err)
	}
	return key, addr
}

// transfer runs a client on a host, and returns how long its bytes took.
func transfer(t testing.TB, on *street.Host, bootstrap, key string, want p2p.Path, size int) time.Duration {
	t.Helper()
	out, err := on.Run(command("client", bootstrap, key, string(want), strconv.Itoa(size)))
	lines := strings.Split(strings.TrimSpace(string(out)), "\n")
	took, unread := time.ParseDuration(lines[len(lines)-1])
	if err != nil || unread != nil {
		t.Fatalf("%s transfer: %v: %s", want, err, out)
	}
	return took
}

// A client that knows only the relay reaches nodes behind real routers, each by the best path there is.
func TestPathsThroughRouters(t *testing.T) {
	effort.Slow(t)
	s := street.New(t)
	_, relay := node(t, s.Public(), "relay")
	visitor, shop, random, forwarded := s.Behind(street.KeepsPorts), s.Behind(street.KeepsPorts), s.Behind(street.RandomPorts), s.Behind(street.KeepsPorts)
	forwarded.Forward(4710)
	inShop, _ := node(t, shop, "hidden", relay)
	inRandom, _ := node(t, random, "hidden", relay)
	inForwarded, _ := node(t, forwarded, "open", relay)
	const size = 1 << 20
	transfer(t, visitor, relay, inShop, p2p.PathPunched, size)
	transfer(t, visitor, relay, inRandom, p2p.PathRelayed, size)
	transfer(t, visitor, relay, inForwarded, p2p.PathDirect, size)
	transfer(t, shop.Beside(), relay, inShop, p2p.PathDirect, size)
	transfer(t, forwarded.Beside(), relay, inForwarded, p2p.PathDirect, size)
}

// BenchmarkPaths sends 32 MiB from behind a router to a node behind another, with all lines at 50 Mbit/s.
func BenchmarkPaths(b *testing.B) {
	const size = 32 << 20
	for _, c := range []struct {
		path p2p.Path
		nat  street.NAT
		role string
	}{{p2p.PathDirect, street.KeepsPorts, "open"}, {p2p.PathPunched, street.KeepsPorts, "hidden"}, {p2p.PathRelayed, street.RandomPorts, "hidden"}} {
		b.Run(string(c.path), func(b *testing.B) {
			s := street.New(b)
			public, visitor, shop := s.Public(), s.Behind(street.KeepsPorts), s.Behind(c.nat)
			for _, h := range []*street.Host{public, visitor, shop} {
				h.Limit(50)
			}
			if c.role == "open" {
				shop.Forward(4710)
			}
			_, relay := node(b, public, "relay")
			key, _ := node(b, shop, c.role, relay)
			if c.path != p2p.PathRelayed {
				public.Limit(1) // bytes that still took the relay would show
			}
			var took time.Duration
			for b.Loop() {
				took += transfer(b, visitor, relay, key, c.path, size)
			}
			b.ReportMetric(float64(b.N)*size*8/1e6/took.Seconds(), "Mbit/s")
		})
	}
}
