package vaultcmd

import (
	"cmp"
	"context"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/guarding"
	"holdfast/health/situation"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/internal/visible"
	"holdfast/vault"
	"holdfast/vault/deletion/longpast"
	"holdfast/vault/holders"
	"holdfast/vault/local"
)

func VaultCommand(a *cli.App) *cobra.Command {
	c := &cobra.Command{
		Use: "vault", Short: "create, join, show, change and move vaults",
		Example: "  holdfast vault create shop --bootstrap ADDR\n  holdfast vault join --request join.txt\n  holdfast vault show",
	}
	c.AddCommand(vaultCreate(a), vaultJoin(a), vaultShow(a), vaultList(a), vaultDevice(a), vaultChange(a), vaultPointer(a), vaultPaper(a))
	return cli.Group(c)
}

// openAsOwner reads the kit before it opens the vault, so that wrong words fail without waiting for the network.
func openAsOwner(ctx context.Context, a *cli.App, phraseFile string) (*vault.Session, local.Kit, error) {
	kit, err := a.ReadKit(phraseFile)
	if err != nil {
		return nil, kit, err
	}
	s, err := a.Open(ctx)
	return s, kit, err
}

func vaultShow(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use: "show", Short: "show the vault's rules: members, guardians and waiting times", Args: cli.Exactly(0), Example: "  holdfast vault show",
		RunE: func(c *cobra.Command, _ []string) error {
			s, err := a.Open(c.Context())
			if err != nil {
				return err
			}
			defer s.Close()
			refreshFollowing(c.Context(), a, s)
			a.ReportFunc(func() cli.Message { return vaultMessageOf(s) }, func() { printVault(a, s) })
			return nil
		},
	}
}

type memberJSON struct {
	Name     string `json:"name"`     // of its operator
	Operator string `json:"operator"` // its operator's key
	Node     string `json:"node"`     // its key
	Zone     string `json:"zone"`
}

// vaultMessage is printed by vault show.
type vaultMessage struct {
	Name      string       `json:"name"` // of the vault on this machine
	Vault     string       `json:"vault"`
	Network   string       `json:"network"`
	Code      string       `json:"code"` // erasure code K/N of new data
	Quorum    int          `json:"quorum"`
	Members   []memberJSON `json:"members"`           // the nodes that vote
	Admitted  int          `json:"admitted"`          // number of operators that the charter admits
	Retention int64        `json:"retention_seconds"` // the age before which no snapshot can be deleted
	Cooling   int64        `json:"cooling_seconds"`   // for which a request waits, and can be vetoed
	Trash     int64        `json:"trash_seconds"`     // for which a deletion can be undone

	ExpiryAfter int64 `json:"expiry_after_seconds,omitempty"` // the age for automatic expiry; 0 if that is off
	ExpiryNewer int64 `json:"expiry_newer,omitempty"`         // newer snapshots that automatic expiry needs

	Version        int64 `json:"charter_version"`
	StrictHolds    int64 `json:"strict_holds_seconds"` // the longest strict hold; 0 if none is allowed
	GuardedMembers bool  `json:"guarded_membership"`   // guardians must approve each operator that the kit brings in

	LongPast longpast.Rule `json:"long_past"` // how many monthly and yearly snapshots are held

	AbsentAfter int64        `json:"absent_after_seconds"` // after which the operators replace an absent member; 0 if the vault does not follow them
	Candidates  []memberJSON `json:"candidates,omitempty"` // servers that the operators have admitted, and that have no vote
	Declined    []string     `json:"declined,omitempty"`   // operators that the members may not bring in

	Guardians int          `json:"guardians"` // how many there are
	Threshold int64        `json:"threshold,omitempty"`
	People    []personJSON `json:"guardian_list,omitempty"` // their names and keys
	Device    string       `json:"device"`                  // this machine's key
	Rights    string       `json:"rights"`                  // of this machine
	Created   cli.Time     `json:"created,omitzero"`        // when the vault was made
	Charter   int64        `json:"charter"`                 // the number of the newest one that is known here
	Others    []string     `json:"admitted_list,omitempty"` // other operators that may hold shards
}

func (vaultMessage) MessageType() string { return "vault" }

// listedMessage is printed by vault list for each vault that this machine knows.
type listedMessage struct {
	Name  string `json:"name"` // on this machine
	Vault string `json:"vault"`
}

func (listedMessage) MessageType() string { return "vault" }

type personJSON struct {
	Name string `json:"name"` // of the guardian or operator
	Key  string `json:"key"`  // the public key
}

func vaultMessageOf(s *vault.Session) vaultMessage {
	c := s.Replica.Charter()
	v := vaultMessage{
		Name: s.Replica.Name(), Vault: s.Replica.Vault().String(), Network: c.Network, Code: c.Coded().String(), Quorum: c.Quorum(),
		Admitted: len(c.Admitted), Retention: c.Retention, Cooling: c.Cooling, Trash: c.Trash,
		ExpiryAfter: c.Expiry.After, ExpiryNewer: c.Expiry.Newer, Guardians: len(c.Guardians), Threshold: c.Threshold,
		Version: c.V, StrictHolds: c.StrictHolds, GuardedMembers: c.GuardedMembers, LongPast: longpast.Of(s.Replica.Chain()),
		Device: s.Replica.Device().String(), Rights: string(s.Replica.Rights()), Created: cli.Time(s.Replica.Created()), Charter: c.Number, Others: holders.Admitted(s.Replica),
	}
	for _, m := range c.Members {
		v.Members = append(v.Members, memberJSON{m.Name, m.Operator.String(), m.Node.String(), m.Zone})
	}
	v.AbsentAfter = c.Follow.AbsentAfter
	for _, m := range c.Candidates {
		v.Candidates = append(v.Candidates, memberJSON{m.Name, m.Operator.String(), m.Node.String(), m.Zone})
	}
	for _, o := range c.Declined {
		v.Declined = append(v.Declined, o.String())
	}
	for _, g := range c.Guardians {
		v.People = append(v.People, personJSON{g.Name, g.Key.String()})
	}
	return v
}

func printVault(a *cli.App, s *vault.Session) {
	v := vaultMessageOf(s)
	showsNetwork := !a.OmitsNetworkRows() || len(v.Others) > 0
	a.Printf("vault %s   %s\n", v.Name, v.Vault)
	if showsNetwork {
		printMembers(a, v, s.Replica.Created())
	} else {
		a.Printf("created %s\n", typed.FormatTime(s.Replica.Created()))
		a.PrintSentence("kept in " + cmp.Or(prose.Some(a.Situation().Paths()), "the store of another machine"))
	}
	span := func(seconds int64) string {
		if seconds == 0 {
			return "none"
		}
		return prose.FormatSpan(time.Duration(seconds) * time.Second)
	}
	a.Printf("retention %s   cooling-off %s   trash %s\n", span(v.Retention), span(v.Cooling), span(v.Trash))
	if v.ExpiryAfter > 0 {
		a.Printf("automatic expiry after %s, with %s\n", span(v.ExpiryAfter), prose.Plural(int(v.ExpiryNewer), "newer snapshot"))
	}
	if skips := situation.SkippedWaits(s.Replica.Charter()); skips != "" {
		a.PrintSentence(skips)
	}
	if v.LongPast.On() {
		a.Printf("monthly and yearly snapshots: %s\n", v.LongPast)
	}
	if showsNetwork {
		a.Printf("%v\n", versionSettings(a, s.Replica.Charter()))
		printFollowing(a, s)
	} else {
		a.Printf("rules of version %d%s\n", v.Version, prose.Mark(v.StrictHolds > 0, "   strict holds of up to "+span(v.StrictHolds)))
	}
	guarding.PrintGuardians(a, s.Replica.Charter())
	a.Printf("this machine is device %s with rights %s\n", prose.Short(v.Device), v.Rights)
}

func printMembers(a *cli.App, v vaultMessage, created time.Time) {
	a.Printf("network %s   created %s\n", v.Network, typed.FormatTime(created))
	a.Printf("%s %d   code %s   %d members, a quorum is %d\n", a.Column("charter", "rule set"), v.Charter, v.Code, len(v.Members), v.Quorum)
	for _, m := range v.Members {
		a.Printf("  member %-16s operator %s   zone %s\n", visible.Name(m.Name), prose.Short(m.Operator), visible.Name(m.Zone))
	}
	if len(v.Others) > 0 {
		a.Printf("  also allowed to hold shards: %s\n", strings.Join(v.Others, ", "))
	}
}

func vaultList(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use: "list", Short: "list the vaults that this machine knows", Args: cli.Exactly(0), Example: "  holdfast vault list",
		RunE: func(*cobra.Command, []string) error {
			h, err := cli.Home()
			if err != nil {
				return err
			}
			names, err := h.Names()
			if err != nil {
				return err
			}
			for _, name := range names {
				p, err := h.Load(name)
				if err != nil {
					a.Warn("%v", err)
					continue
				}
				a.Reportf(listedMessage{Name: name, Vault: p.Vault.String()}, "%-20s %s\n", name, p.Vault)
			}
			if len(names) == 0 {
				a.Say("no vault on this machine; next: %v", remedy.Command{"setup", "PATH"})
			}
			return nil
		},
	}
}
