package bench

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"time"

	"holdfast/internal/bg"
	"holdfast/testnet"
)

// garageSettings are Garage's defaults, apart from the copies, the flushes and the addresses.
const garageSettings = `metadata_dir = "meta"
data_dir = "data"
replication_factor = %[1]d
metadata_fsync = %[2]t
data_fsync = %[2]t
rpc_bind_addr = "127.0.0.1:%[3]d"
rpc_public_addr = "127.0.0.1:%[3]d"
rpc_secret = "%[4]s"

[s3_api]
s3_region = "us-east-1"
api_bind_addr = "127.0.0.1:%[5]d"
`

// garage is a cluster on loopback, with each node in a zone of its own. Its first node takes the S3 requests.
type garage struct {
	endpoint
	program string
	copies  int
	flushes bool
	dirs    []string // of its nodes
	stops   []func()
}

// randomHex returns so many random bytes in hexadecimal.
func randomHex(bytes int) string {
	p := make([]byte, bytes)
	_, _ = rand.Read(p) // never fails
	return hex.EncodeToString(p)
}

// start makes a cluster of count nodes in dir. The caller stops it, also after an error.
func (g *garage) start(ctx context.Context, dir string, count int, network *testnet.Network) error {
	secret := randomHex(32)
	for i := range count {
		ports, err := network.FreePorts(2)
		if err != nil {
			return err
		}
		settings := fmt.Sprintf(garageSettings, g.copies, g.flushes, ports[0], secret, ports[1])
		if err := g.startNode(ctx, filepath.Join(dir, strconv.Itoa(i)), settings); err != nil {
			return fmt.Errorf("start node %d: %w", i, err)
		}
	}
	if err := g.layOut(ctx); err != nil {
		return err
	}
	return g.addKey(ctx)
}

func (g *garage) startNode(ctx context.Context, dir, settings string) error {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	if err := os.WriteFile(filepath.Join(dir, "garage.toml"), []byte(settings), 0o600); err != nil {
		return err
	}
	cmd := g.command(context.WithoutCancel(ctx), dir, "server") // startServer ends it
	addr, stop, err := startServer(ctx, cmd, regexp.MustCompile(`S3 API server listening on http://(127\.0\.0\.1:\d+)`))
	if err != nil {
		return err
	}
	if len(g.dirs) == 0 {
		g.addr = addr
	}
	g.dirs = append(g.dirs, dir)
	g.stops = append(g.stops, stop)
	g.nodes = g.nodes.with(cmd.Process.Pid)
	return nil
}

func (g *garage) command(ctx context.Context, dir string, args ...string) *exec.Cmd {
	cmd := peerCommand(ctx, g.program, []string{"HOME=" + dir, "GARAGE_CONFIG_FILE=garage.toml"}, args...)
	cmd.Dir = dir
	return cmd
}

// tell gives a command to the first node. It repeats one that fails, since the nodes take a moment to learn of each other.
func (g *garage) tell(ctx context.Context, words string) error {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	for {
		_, err := commandCost(ctx, g.command(ctx, g.dirs[0], strings.Fields(words)...))
		if err == nil || !bg.Sleep(ctx, 200*time.Millisecond) {
			return err
		}
	}
}

func (g *garage) layOut(ctx context.Context) error {
	for i, dir := range g.dirs {
		out, err := g.command(ctx, dir, "node", "id", "--quiet").Output()
		if err != nil {
			return fmt.Errorf("read the ID of node %d: %w", i, err)
		}
		address := strings.TrimSpace(string(out))
		if i > 0 {
			err = g.tell(ctx, "node connect "+address)
		}
		err = errors.Join(err, g.tell(ctx, fmt.Sprintf("layout assign --zone zone-%d --capacity 100G %.16s", i, address)))
		if err != nil {
			return err
		}
	}
	return g.tell(ctx, "layout apply --version 1")
}

func (g *garage) addKey(ctx context.Context) error {
	g.id = "GK" + randomHex(12)
	g.secret = randomHex(32)
	if err := g.tell(ctx, "key import --yes "+g.id+" "+g.secret); err != nil {
		return err
	}
	return g.tell(ctx, "key allow --create-bucket "+g.id)
}

func (g *garage) stop() {
	for _, stop := range g.stops {
		stop()
	}
}
