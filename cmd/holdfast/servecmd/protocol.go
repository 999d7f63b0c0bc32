package servecmd

import (
	"context"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/gateway"
)

// doorFlags are the flags of one serve command, as far as a service keeps them.
type doorFlags interface {
	flags(c *cobra.Command)
	// repeated returns the values of a flag that can be repeated, and nil for any other.
	repeated(flag string) []string
	// doors checks the flags. The first door is the protocol's own.
	doors() ([]door, error)
}

// protocol is what differs between the services of serve s3 and serve ipfs.
type protocol struct {
	name, title string
	secret      string // what a client shows
	stays       string // after the service is removed
	noFirst     string // the flag that keeps the first secret out of the log
	example     string // of flags
	newFlags    func() doorFlags
	makeFirst   func(ctx context.Context, a *cli.App, c gateway.Config, endpoint string) (made bool, err error)
}

func protocolOf(door string) protocol {
	if door == gateway.IPFSDoor {
		return protocol{door, "IPFS", "token", "tokens and pins", "--no-first-token", "--gateway http://127.0.0.1:8080", func() doorFlags { return &ipfsDoor{} }, makeFirstToken}
	}
	return protocol{door, "S3", "access key", "keys and buckets", "--no-first-key", "--admin 127.0.0.1:9001 --access-log s3.log", func() doorFlags { return &s3Door{} }, makeFirstKey}
}

// command returns the words for one of the protocol's service commands.
func (p protocol) command(verb string) string { return "holdfast " + p.name + " service " + verb }

// IPFSServiceCommand returns holdfast ipfs service.
func IPFSServiceCommand(a *cli.App) *cobra.Command {
	return serviceCommand(a, protocolOf(gateway.IPFSDoor))
}
