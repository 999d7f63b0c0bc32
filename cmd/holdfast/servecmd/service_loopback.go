package servecmd

import (
	"context"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/gateways"
	"holdfast/cmd/holdfast/unattended"
	"holdfast/gateway"
)

// InstallGateway is holdfast s3 service install with --listen, and with --config unless that is empty. It makes no access key.
func InstallGateway(ctx context.Context, a *cli.App, listen, config string, with unattended.Flags) error {
	p := protocolOf(gateway.S3Door)
	in := installation{Flags: with, protocol: p, given: p.newFlags(), makesNoKey: true}
	var c cobra.Command
	in.define(&c)
	if err := c.Flags().Set("listen", listen); err != nil {
		return err
	}
	if config != "" {
		if err := c.Flags().Set("config", config); err != nil {
			return err
		}
	}
	return gateways.Explain(in.run(ctx, a, c.Flags()))
}
