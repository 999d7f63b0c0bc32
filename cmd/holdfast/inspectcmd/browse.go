package inspectcmd

import (
	"errors"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/prose"
	"holdfast/vault/view/browse"
	"holdfast/vault/view/tree"
)

// servingMessage is printed by browse when it is ready.
type servingMessage struct {
	URL       string `json:"url"`       // contains the secret that opens every file
	Snapshots int    `json:"snapshots"` // that are served
}

func (servingMessage) MessageType() string { return "serving" }

func BrowseCommand(a *cli.App) *cobra.Command {
	s := &serving{a: a}
	var address string
	c := &cobra.Command{
		Use: "browse", Short: "look through snapshots in a web browser, or over WebDAV", Args: cli.Exactly(0),
		Long: "Prints an address on this machine and serves the snapshots there until Ctrl-C. A browser can\n" +
			"search them and download files, or folders as zip; a file manager opens the same address as\n" +
			"a WebDAV server. The address contains a secret that opens every file.",
		Example: "  holdfast browse\n  holdfast browse --listen 127.0.0.1:8080 --tag nightly",
		RunE: func(c *cobra.Command, _ []string) error {
			server, err := browse.Listen(c.Context(), address)
			if errors.Is(err, browse.ErrAddress) {
				return exit.BadValuef("listen", "%w; from another machine, use ssh -L", err)
			}
			if err != nil {
				return exit.WithHint(err, exit.Failed, "choose another port, or leave out --listen to get a free one")
			}
			defer server.Close()
			return s.run(c.Context(), func(t *tree.Tree) error {
				a.Reportf(servingMessage{server.URL(), len(t.Snapshots())}, "%s\n", server.URL())
				a.Say("serving %s; open this address in a browser or as a WebDAV server, and keep it secret; Ctrl-C stops", prose.Plural(len(t.Snapshots()), "snapshot"))
				return server.Serve(c.Context(), t)
			})
		},
	}
	s.flags(c)
	c.Flags().StringVar(&address, "listen", "127.0.0.1:0", "loopback address and port; port 0 takes a free one")
	return c
}
