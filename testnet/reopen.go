package testnet

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"

	"holdfast/internal/system/atomicfile"
)

// Reopen starts the nodes of a network that no longer runs inside this process, as
// InProcess does with new ones. They listen on other ports than before, and keep
// everything else. Of c it uses Dir, Log and Clock.
func Reopen(ctx context.Context, c Config) (*Network, error) {
	if c.Log == nil {
		c.Log = slog.New(slog.DiscardHandler)
	}
	n, err := load(c.Dir, c.Log)
	if err != nil {
		return nil, err
	}
	n.runner = newGoroutines(c)
	if err := n.movePorts(); err != nil {
		return nil, fmt.Errorf("reopen network: %w", err)
	}
	return n.begin(ctx)
}

// movePorts gives every node a free port, and tells all nodes.
func (n *Network) movePorts() error {
	ports, err := n.FreePorts(len(n.desc.Nodes))
	if err != nil {
		return err
	}
	var renamed []string
	for i, d := range n.desc.Nodes {
		renamed = append(renamed, d.listen(), listenAddr(ports[i]))
	}
	move := strings.NewReplacer(renamed...)
	for i, d := range n.desc.Nodes {
		n.desc.Nodes[i].Addr = move.Replace(d.Addr)
		path := filepath.Join(n.NodeDir(d.Name), "node.toml")
		text, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		if err := atomicfile.WriteFile(path, []byte(move.Replace(string(text))), 0o600); err != nil {
			return err
		}
	}
	return n.save()
}
