package servecmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/gateways"
	"holdfast/gateway"
	"holdfast/node/nodeconfig"
	"holdfast/node/nodehost"
	"holdfast/store/seats"
)

// The variables of a node's first start.
const (
	envInvitation = "HOLDFAST_INVITATION"
	envOffer      = "HOLDFAST_OFFER"
	envListen     = "HOLDFAST_LISTEN"
	envAnnounce   = "HOLDFAST_ANNOUNCE"
)

// Execute runs a command line of this program, and returns its exit code.
type Execute func(ctx context.Context, args []string, a *cli.App) int

// entry is one start of a container.
type entry struct {
	*cli.App
	execute Execute
}

// ContainerCommand returns holdfast container.
func ContainerCommand(a *cli.App, execute Execute) *cobra.Command {
	return &cobra.Command{
		Use: "container [COMMAND]", Short: "start what a container's variables ask for", DisableFlagParsing: true,
		Long: "This is the entry point of the image. With a command of holdfast, it runs that. Without one, it serves S3 on\n" +
			"port 9000 from a store in the volume, if an access key is given or that store exists. Otherwise it runs a\n" +
			"node, which first joins with HOLDFAST_INVITATION and HOLDFAST_OFFER. With HOLDFAST_KEEP, such as 500GB,\n" +
			"it keeps a friend's off-site copy instead, and its log has the line for that friend.\n\n" +
			"MINIO_ROOT_USER and MINIO_ROOT_PASSWORD count as HOLDFAST_ACCESS_KEY and HOLDFAST_SECRET_KEY.\n" +
			"The log names MinIO's other variables, which are ignored.\n" +
			"holdfast container ready is the health check: it exits with 0 if the gateway is ready, and else with 1.",
		Example: "  holdfast container\n  holdfast container serve s3 --store /data/store --listen :9000 --plain-http\n  holdfast container ready",
		RunE: func(c *cobra.Command, args []string) error {
			if slices.Equal(args, []string{"--help"}) || slices.Equal(args, []string{"-h"}) {
				return c.Help()
			}
			return entry{a, execute}.start(c.Context(), args)
		},
	}
}

func (e entry) start(ctx context.Context, args []string) error {
	e.warnOfIgnored(args)
	invitation := os.Getenv(envInvitation) // a secret, which no other program may find in its environment
	if err := errors.Join(os.Unsetenv(envInvitation), adoptMinIOKey()); err != nil {
		return err
	}
	h, err := cli.Home()
	if err != nil {
		return err
	}
	store := filepath.Join(h.Dir, "store")
	serve := []string{"serve", "s3", "--store", store, "--listen", ":9000", "--plain-http"}
	switch {
	case slices.Equal(args, []string{"ready"}) && isKeeper(h.Dir, invitation):
		return checkKeeper(e.App, h.Dir)
	case slices.Equal(args, []string{"ready"}):
		return checkReady(ctx, e.App)
	case len(args) > 0 && slices.Contains([]string{"server", "minio"}, args[0]):
		return exit.WithHint(errors.New("that is MinIO's command"), exit.Usage, "leave out the command, or use: "+strings.Join(serve, " "))
	case len(args) > 0:
		return e.run(ctx, e.In, args...)
	case isKeeper(h.Dir, invitation):
		return e.run(ctx, e.In, keepCommand(h.Dir)...)
	case exists(filepath.Join(nodehost.DefaultDir(), nodeconfig.ConfigName)):
		return e.run(ctx, e.In, "node", "run")
	case invitation == "" && (hasGivenKey() || exists(seats.Folder{Path: store}.Dir())):
		return e.run(ctx, e.In, serve...)
	}
	if err := e.join(ctx, invitation); err != nil {
		return err
	}
	return e.run(ctx, e.In, "node", "run")
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}

// run runs a command line, which reports its own failure.
func (e entry) run(ctx context.Context, in io.Reader, args ...string) error {
	inner := e.Inner(in)
	inner.Program, inner.Grace = e.Program, e.Grace
	code := e.execute(ctx, args, inner)
	if code == exit.Done.Code {
		return nil
	}
	e.Reported = true
	return exit.WithHint(errors.New("the command has failed"), exit.Kind{Code: code}, "")
}

func (e entry) join(ctx context.Context, invitation string) error {
	if invitation == "" {
		return exit.WithHint(fmt.Errorf("the volume has no store and no node, and neither %s nor %s is set", gateways.EnvAccessKey, envInvitation), exit.Usage,
			"for S3, set "+gateways.EnvAccessKey+" and "+gateways.EnvSecretKey+"; for a node, set "+envInvitation+
				" to the line that a participant has sent you; if this container has run before, mount its volume")
	}
	offer := os.Getenv(envOffer)
	if offer == "" {
		return exit.WithHint(errors.New(envOffer+" is not set"), exit.Usage, "set it to the disk space to offer, such as 500GB")
	}
	args := []string{"network", "join", "-", "--offer", offer, "--no-service"}
	for flag, variable := range map[string]string{"--listen": envListen, "--announce": envAnnounce} {
		if value := os.Getenv(variable); value != "" {
			args = append(args, flag, value)
		}
	}
	return e.run(ctx, strings.NewReader(invitation+"\n"), args...)
}

// checkReady ends with code 1 for every failure, since Docker reserves the others.
func checkReady(ctx context.Context, a *cli.App) error {
	c, err := gateways.Config(a)
	if err == nil {
		_, err = gateway.ProbeWriter(ctx, c.Home, c.Name)
	}
	if err != nil {
		return exit.WithHint(fmt.Errorf("the gateway is not ready: %w", err), exit.Failed, "the container's log says why")
	}
	a.Printf("ready\n")
	return nil
}
