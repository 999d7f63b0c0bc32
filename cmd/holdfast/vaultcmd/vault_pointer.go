package vaultcmd

import (
	"context"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/remedy"
	"holdfast/vault/replica/lookup"
	"holdfast/vault/replica/pointer"
)

func vaultPointer(a *cli.App) *cobra.Command {
	var phrase, dns string
	var addresses []string
	c := &cobra.Command{
		Use: "pointer --phrase-file FILE", Short: "print a signed list of live nodes, to publish in DNS or at a URL", Args: cli.Exactly(0),
		Long: "Prints one line with the addresses of up to 8 members, signed with the owner's key. It holds no\n" +
			"secret and does not name the vault. Publish it in a web page or as a TXT record, and put the URL\n" +
			"or the name on the kit with holdfast vault paper --pointer: recover finds the network by it when\n" +
			"the kit's addresses are out of date. Publish a new one when members change.",
		Example: "  holdfast vault pointer --phrase-file kit.txt > pointer.txt\n  holdfast vault pointer --phrase-file kit.txt --dns holdfast.example.com",
		RunE: func(c *cobra.Command, _ []string) error {
			name, err := pointer.ParsePlace(dns)
			if dns != "" && (err != nil || !name.IsDNS()) {
				return exit.BadValuef("dns", "%.80q is not a DNS name, such as holdfast.example.com", dns)
			}
			p, err := signPointer(c.Context(), a, phrase, addresses)
			if err != nil {
				return err
			}
			a.Report(pointerMessage{Pointer: p.String(), TXT: p.TXT(), Addresses: p.Addrs, Time: cli.Time(p.Made)}, func() {
				if dns != "" {
					a.Printf("%s IN TXT %s\n", name, p.TXT())
				} else {
					a.Printf("%s\n", p)
				}
			})
			for _, addr := range p.Addrs {
				a.Say("it names %s", addr)
			}
			return a.Written(nil, remedy.Stepf("free disk space and run the same command again"))
		},
	}
	c.Flags().StringVar(&phrase, "phrase-file", "", "file with the recovery kit or the 24 words; - for standard input")
	c.Flags().StringVar(&dns, "dns", "", "print a zone file's TXT record for this name")
	c.Flags().StringSliceVar(&addresses, "address", nil, "name this node (multiaddr, or a file of them) instead of the members; needs no network")
	return c
}

// signPointer signs the given addresses, or those of the members that answer now.
func signPointer(ctx context.Context, a *cli.App, phrase string, given []string) (pointer.Pointer, error) {
	kit, err := a.ReadKit(phrase)
	if err != nil {
		return pointer.Pointer{}, err
	}
	if len(given) > 0 {
		addrs, err := a.Addresses(given)
		if err != nil {
			return pointer.Pointer{}, err
		}
		if len(addrs) > pointer.MaxAddrs {
			a.Warn("only the first %d addresses are used", pointer.MaxAddrs)
		}
		if h, err := cli.Home(); err != nil || !h.HasOwner(kit.Entropy.OwnerKey().Public()) {
			a.Warn("the words match no vault on this machine; if one is wrong, recover will refuse this pointer: compare them with the kit")
		}
		p, err := pointer.Sign(kit.Entropy.OwnerKey(), addrs, a.Options().WithDefaults().Now())
		if err != nil {
			err = exit.BadValue("address", err)
		}
		return p, err
	}
	s, _, err := a.SyncedToRead(ctx)
	if err != nil {
		return pointer.Pointer{}, err
	}
	defer s.Close()
	if err := s.Replica.CheckWords(kit.Entropy); err != nil {
		return pointer.Pointer{}, err
	}
	nodes, err := lookup.WhoMayKnow(ctx, s.Replica.Host, s.Replica.Vault())
	if err != nil && len(nodes) == 0 {
		return pointer.Pointer{}, exit.WithHint(err, exit.Network, "try again, or name nodes with --address")
	}
	return pointer.Sign(kit.Entropy.OwnerKey(), lookup.KitAddrs(s.Replica.Charter(), nodes, nil), s.Replica.Options.Now())
}
