package servecmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"

	"github.com/spf13/cobra"

	"holdfast/bucket/accesskeys"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/gateways"
	"holdfast/gateway"
	"holdfast/gateway/ipfs/pinning"
	"holdfast/internal/remedy"
	"holdfast/internal/system/shell"
)

const firstToken = "first"

// tokenMessage is printed by ipfs token list for each token, and by ipfs token remove as "ipfs_token_removed".
type tokenMessage struct {
	Name string `json:"name"` // of the token
	ID   string `json:"id"`   // what the token begins with

	removed bool
}

func (m tokenMessage) MessageType() string {
	if m.removed {
		return "ipfs_token_removed"
	}
	return "ipfs_token"
}

// tokenAddedMessage is printed by ipfs token add, and by the first start or installation that serves IPFS.
type tokenAddedMessage struct {
	Name     string `json:"name"`     // of the token
	ID       string `json:"id"`       // what the token begins with
	Token    string `json:"token"`    // the secret; it is shown only once
	Endpoint string `json:"endpoint"` // the URL for IPFS clients
}

func (tokenAddedMessage) MessageType() string { return "ipfs_token_added" }

// TokenCommand returns holdfast ipfs token.
func TokenCommand(a *cli.App) *cobra.Command {
	c := &cobra.Command{
		Use: "token", Short: "manage the tokens of pinning clients",
		Long: "A token may add, list and remove all pins of the vault. It cannot publish, and gives no access to S3.\n" +
			"Tokens are kept on this machine. A running gateway applies a change from the next request on.",
		Example: "  holdfast ipfs token add laptop\n  holdfast ipfs token list",
	}
	withVault := func(run func(context.Context, *cli.App, gateway.Config, []string) error) func(*cobra.Command, []string) error {
		return func(c *cobra.Command, args []string) error {
			config, err := gateways.Config(a)
			if err != nil {
				return err
			}
			ctx, cancel := context.WithTimeout(c.Context(), keyLockTime)
			defer cancel()
			return explainTokens(run(ctx, a, config, args))
		}
	}
	c.AddCommand(
		&cobra.Command{Use: "add NAME", Short: "make a token, and print it once", Args: cli.Exactly(1), Example: "  holdfast ipfs token add laptop", RunE: withVault(addToken)},
		&cobra.Command{Use: "list", Short: "list the tokens, without their secrets", Args: cli.Exactly(0), Example: "  holdfast ipfs token list", RunE: withVault(listTokens)},
		&cobra.Command{Use: "remove NAME", Short: "remove a token; its pins stay", Args: cli.Exactly(1), Example: "  holdfast ipfs token remove laptop", RunE: withVault(removeToken)},
	)
	return cli.Group(c)
}

func addToken(ctx context.Context, a *cli.App, c gateway.Config, args []string) error {
	k := accesskeys.Generate(args[0])
	if err := accesskeys.Add(ctx, c.TokenFile(), k); err != nil {
		return err
	}
	running, _ := gateway.Running(ctx, c.Home, c.Name)
	return printToken(a, c, k, cmp.Or(running.Doors[gateway.IPFSDoor], "http://"+ipfsListen))
}

// makeFirstToken makes and prints a token, unless the profile has ever had one.
func makeFirstToken(ctx context.Context, a *cli.App, c gateway.Config, endpoint string) (made bool, err error) {
	if _, err := os.Lstat(c.TokenFile()); c.Standby || !errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	ctx, cancel := context.WithTimeout(ctx, keyLockTime)
	defer cancel()
	k := accesskeys.Generate(firstToken)
	if err := accesskeys.Add(ctx, c.TokenFile(), k); errors.Is(err, accesskeys.ErrExists) { // another gateway was quicker
		return false, nil
	} else if err != nil {
		return false, explainTokens(err)
	}
	return true, printToken(a, c, k, endpoint)
}

func printToken(a *cli.App, c gateway.Config, k accesskeys.Key, endpoint string) error {
	a.Report(tokenAddedMessage{k.Name, k.ID, pinning.Token(k), endpoint}, func() {
		a.Printf("# token %s is the last word of this command, and is shown only this once\n", k.Name)
		a.Printf("ipfs pin remote service add %s %s %s\n", shell.Quote(c.Name), shell.Quote(endpoint), pinning.Token(k))
	})
	return a.Written(nil, remedy.Stepf("free disk space, remove the token and add it again: %v", remedy.Command{"ipfs", "token", "remove", k.Name}))
}

func listTokens(_ context.Context, a *cli.App, c gateway.Config, _ []string) error {
	all, err := listed(a, c, c.TokenFile())
	if err != nil {
		return err
	}
	for _, k := range all {
		a.Reportf(tokenMessage{Name: k.Name, ID: k.ID}, "%s  %s\n", k.ID, k.Name)
	}
	if len(all) == 0 {
		a.Annotatef("no token exists\n")
		a.Say("next: %v", remedy.Command{"ipfs", "token", "add", "NAME"})
	}
	return nil
}

func removeToken(ctx context.Context, a *cli.App, c gateway.Config, args []string) error {
	k, err := accesskeys.Remove(ctx, c.TokenFile(), args[0])
	switch {
	case errors.Is(err, accesskeys.ErrNotFound):
		return exit.WithRemedy(fmt.Errorf("no token has the name or ID %.20q", args[0]), exit.Usage, remedy.Stepf("%v shows the tokens", remedy.Command{"ipfs", "token", "list"}))
	case err != nil:
		return err
	default:
		a.Reportf(tokenMessage{k.Name, k.ID, true}, "removed token %s (%s)\n", k.Name, k.ID)
	}
	return share(ctx, a, c, c.TokenFile())
}

func explainTokens(err error) error {
	switch {
	case errors.Is(err, accesskeys.ErrFile):
		return exit.WithRemedy(err, exit.Config, remedy.Stepf("correct that file, or remove it and make new tokens: %v", remedy.Command{"ipfs", "token", "add", "NAME"}))
	case errors.Is(err, accesskeys.ErrBook):
		return exit.WithHint(err, exit.Config, gateways.HintBook)
	case errors.Is(err, accesskeys.ErrExists):
		return exit.WithRemedy(err, exit.Usage, remedy.Stepf("choose another one, or first remove the token: %v", remedy.Command{"ipfs", "token", "remove", "NAME"}))
	case errors.Is(err, accesskeys.ErrInvalid):
		return exit.UsageError(err)
	}
	return err
}
