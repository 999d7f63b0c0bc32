package networkcmd

import (
	"github.com/spf13/cobra"

	"holdfast/app/site"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/thisnode"
	"holdfast/internal/ident"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/p2p/network"
)

// claimMessage is printed by network claim once a node has the claim on disk.
type claimMessage struct {
	Name        string `json:"name"` // of the participant whose vault it now is
	Fingerprint string `json:"fingerprint"`
}

func (claimMessage) MessageType() string { return "network_claim" }

func networkClaim(a *cli.App) *cobra.Command {
	var dir, phrase string
	c := &cobra.Command{
		Use: "claim --phrase-file KIT", Short: "keep backing up to a vault after joining again with new keys", Args: cli.Exactly(0),
		Long: "A vault takes new data only while a participant claims it. After a lost machine you are invited\n" +
			"again, as a new participant. This command makes the vault that participant's, so that the old one\n" +
			"can be removed. It changes nothing in the vault.",
		Example: "  holdfast network claim --phrase-file kit.txt",
		RunE: func(c *cobra.Command, _ []string) error {
			s, err := siteOf(dir)
			if err != nil {
				return err
			}
			kit, err := a.ReadKit(phrase)
			if err != nil {
				return err
			}
			var self network.Participant
			owner := kit.Entropy.OwnerKey()
			_, err = s.Claim(c.Context(), owner, func(l *network.List, key ident.PublicKey) (bool, error) {
				self, _ = l.Participant(key)
				h, err := cli.Home()
				if _, claimed := l.OfOwner(owner.Public()); err == nil && !claimed && !h.HasOwner(owner.Public()) {
					err = site.ErrUnknownOwner
				}
				return true, err
			})
			if err != nil {
				return err
			}
			a.Reportf(claimMessage{self.Name, self.Fingerprint()}, "the vault is claimed for %s, fingerprint %s\n", self.Name, self.Fingerprint())
			return nil
		},
	}
	thisnode.DirFlag(c, &dir)
	c.Flags().StringVar(&phrase, "phrase-file", "", "file with the recovery kit or the 24 words; - for standard input")
	return c
}

// sayUnclaimed names this machine's vaults that its participant should claim, and reports whether there are any.
func sayUnclaimed(a *cli.App, l *network.List, self ident.PublicKey) bool {
	h, err := cli.Home()
	if err != nil {
		return false
	}
	names, _ := h.Names() // the commands that use a vault report one that cannot be read
	var due []string
	for _, name := range names {
		p, err := h.Load(name)
		if err != nil {
			continue
		}
		if c, err := p.FirstCharter(); err == nil && c.Network == l.Name() && site.Inherits(l, self, c.Owner) {
			due = append(due, name)
		}
	}
	if len(due) > 0 {
		a.Warn("vault %s is not claimed for this machine's participant, so its backups stop when the earlier one is removed; run: %v",
			prose.Some(due), remedy.Command{"network", "claim", "--phrase-file", "KIT"})
	}
	return len(due) > 0
}
