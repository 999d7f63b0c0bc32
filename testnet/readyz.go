package testnet

import (
	"context"
	"io"
	"net/http"

	"holdfast/internal/system/sockets"
	"holdfast/node"
)

// Readyz returns what a node answers at /readyz?verbose, and whether it calls itself ready.
func (n *Network) Readyz(ctx context.Context, name string) (text string, ready bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, statusLimit)
	defer cancel()
	addr, err := node.AdminAddr(n.NodeDir(name))
	if err != nil {
		return "", false, err
	}
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+addr+"/readyz?verbose", nil)
	if err != nil {
		return "", false, err
	}
	client := http.Client{Transport: &http.Transport{DialContext: sockets.Dial, DisableKeepAlives: true}}
	answer, err := client.Do(r)
	if err != nil {
		return "", false, err
	}
	defer answer.Body.Close()
	all, err := io.ReadAll(io.LimitReader(answer.Body, 1<<20))
	return string(all), answer.StatusCode == http.StatusOK, err
}
