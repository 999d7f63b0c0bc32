package statuscmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/health"
	"holdfast/internal/ident"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/placement/holdings"
	"holdfast/vault/catalog"
	"holdfast/vault/datakind"
	"holdfast/vault/status"
)

func WhatifCommand(a *cli.App) *cobra.Command {
	var lose []string
	c := &cobra.Command{
		Use: "whatif --lose KIND=NAME", Short: "show what would be lost if some disks, machines or operators failed", Args: cli.Exactly(0),
		Long: "Shows the effect of permanently losing the given operators, zones or nodes at the same time:\n" +
			"which segments could not be rebuilt, which snapshots or buckets need them, and whether a backup would still\n" +
			"be possible. The holders are checked as in holdfast status, and shards that are missing now\n" +
			"count as lost. A node that would have no relay left is out of reach, and keeps its shards.\n" +
			"Exits with 21 if data would be lost or out of reach, and with 8 if every snapshot was deleted.",
		Example: "  holdfast whatif --lose disk=/mnt/a\n  holdfast whatif --lose machine=this\n" +
			"  holdfast whatif --lose operator=acme\n  holdfast whatif --lose operator=acme --lose zone=north\n  holdfast whatif --lose node=z6Mkr9... --json",
		RunE: func(c *cobra.Command, _ []string) error {
			parties, err := parsePartiesToLose(a, lose)
			if err != nil {
				return err
			}
			return whatif(c.Context(), a, parties)
		},
	}
	c.Flags().StringArrayVar(&lose, "lose", nil, "operator=NAME, zone=NAME, node=KEY, disk=FOLDER or machine=this; repeat to lose several at once")
	return c
}

func parsePartiesToLose(a *cli.App, lose []string) ([]status.Party, error) {
	if len(lose) == 0 {
		a.SetOwnStore(a.Situation().Alone)
		return nil, exit.Usagef("--lose is needed: %s", a.Terms(
			"operator=NAME, zone=NAME or node=KEY; for a store of your own, disk=FOLDER or machine=this", "disk=FOLDER or machine=this"))
	}
	var parties []status.Party
	for _, text := range lose {
		p, err := status.ParseParty(text)
		if err != nil {
			return nil, exit.BadValue("lose", err)
		}
		if !slices.Contains(parties, p) {
			parties = append(parties, p)
		}
	}
	return parties, nil
}

var (
	errWouldBeLost   = errors.New("data would be lost")
	errWouldBeCutOff = errors.New("data would be out of reach until its nodes find another relay")
)

func whatif(ctx context.Context, a *cli.App, parties []status.Party) error {
	s, standing, err := a.Synced(ctx)
	if err != nil {
		return err
	}
	defer s.Close()
	loss, err := s.Inspector.WhatIf(ctx, parties)
	if errors.Is(err, status.ErrNoParty) || errors.Is(err, status.ErrManyParties) {
		return exit.Usagef("--lose %w", err)
	}
	if err != nil {
		return err
	}
	copies := health.CountCopies(s, &loss.After)
	offsite := rescueOf(copies, loss)
	printLoss(a, parties, standing, loss, offsite)
	f := loss.After.Findings(standing)
	switch {
	case f.Deleted, f.Verdict() == status.VerdictWrong:
		return notSafe(f)
	case offsite.whole():
	case offsite.helps:
		return exit.WithRemedy(errWouldBeLost, exit.OutOfReach, remedy.Stepf("%v copies what is new; writes to buckets follow their next commit", remedy.Command{"offsite", "run"}))
	case f.Verdict() == status.VerdictCutOff:
		return exit.WithHint(errWouldBeCutOff, exit.OutOfReach, hintAnotherRelay)
	case loss.Harms():
		return exit.WithRemedy(errWouldBeLost, exit.OutOfReach,
			remedy.Stepf("%v; the losses above occur only if all of these fail at once", againstLoss(loss.After, copies, "spread new backups over more operators or sites")))
	}
	return incomplete(f)
}

// whatifMessage is printed by whatif. It describes the vault as it would be after the loss.
type whatifMessage struct {
	Lose     []string `json:"lose"`     // the parties that are assumed lost
	Nodes    int      `json:"nodes"`    // that belong to them
	Survives bool     `json:"survives"` // no data would be lost or out of reach, and all data could be judged
	verdictFields
	marginFields
	Left          int64           `json:"left"`                   // shards
	SegmentsLost  int             `json:"segments_lost"`          // that could not be rebuilt
	BytesLost     int64           `json:"bytes_lost"`             // their size
	Lost          []string        `json:"lost"`                   // the first of the lost segments
	Snapshots     int             `json:"snapshots"`              // in the vault
	SnapshotsLost int             `json:"snapshots_lost"`         // that would lack data
	Broken        []string        `json:"broken"`                 // the IDs of the lost snapshots
	BucketsLost   bool            `json:"buckets_lost,omitempty"` // objects that the buckets have now would be lost
	HoldsLost     int             `json:"holds_lost,omitempty"`   // holds of locked versions that would lose data
	Offsite       []copyJSON      `json:"offsite,omitempty"`      // only survives counts these; the other fields are about the nodes
	Kinds         datakind.Report `json:"kinds"`                  // what is judged of each kind of data
}

func (whatifMessage) MessageType() string { return "whatif" }

func PrintLoss(a *cli.App, parties []status.Party, standing poll.Standing, loss status.Loss) {
	printLoss(a, parties, standing, loss, rescue{})
}

func printLoss(a *cli.App, parties []status.Party, standing poll.Standing, loss status.Loss, offsite rescue) {
	var names []string
	for _, p := range parties {
		names = append(names, p.String())
	}
	st := loss.After
	r, f := st.Report, st.Findings(standing)
	survives := loss.Survives() || offsite.whole()
	a.Report(whatifMessage{
		Lose: names, Nodes: loss.Nodes, Survives: survives && f.Doubt == nil,
		verdictFields: verdictFieldsOf(f, st.Asked), marginFields: marginFieldsOf(st),
		Left: r.Live, SegmentsLost: r.LostCount, BytesLost: r.LostBytes, Lost: listOf(r.Lost, ident.CID.String),
		Snapshots: loss.Snapshots, SnapshotsLost: len(loss.Broken), Broken: listOf(loss.Broken, catalog.Snapshot.ID), BucketsLost: loss.Buckets,
		HoldsLost: loss.Holds, Kinds: loss.Kinds, Offsite: copiesJSON(offsite.copies, offsite.now),
	}, func() {
		if offsite.helps {
			a.PrintSentence(a.Sprintf("%v", offsite.verdict(a)))
			printCopies(a, offsite.copies, offsite.now)
			a.Printf("without %s, the %s would lose %s\n", strings.Join(names, ", "), a.Terms("nodes", "store"), whatIsLost(loss))
			return
		}
		a.PrintSentence(a.Sprintf("%v", afterwards(loss, standing, offsite.copies, a.Terms)))
		printCopies(a, offsite.copies, offsite.now)
		if st.CopiesUnseen && f.Verdict() == status.VerdictLost {
			a.PrintSentence("off-site: copies that other machines keep are not counted; run the same command there")
		}
		if f.Verdict() == status.VerdictMissing && !f.Margin {
			a.Printf("the margin would not be safe\n")
		}
		if !a.OmitsNetworkRows() {
			a.Printf("without %s: %s less, %d of %s left\n", strings.Join(names, ", "), prose.Plural(loss.Nodes, "node"), r.Live, prose.Plural(int(r.Shards), "shard"))
		}
		if r.Segments > 0 {
			a.Printf("%s\n", provedSince(st))
		}
		for _, snap := range loss.Broken {
			objects := prose.Mark(snap.Kind() == datakind.Objects, ", with "+datakind.Objects.Count(snap.Items())+",")
			a.Printf("snapshot %s of %s%s could not be restored completely\n", snap.ID()[:8], typed.FormatTime(snap.When()), objects)
		}
		if loss.Holds > 0 {
			a.Printf("the locked versions in %s could not be restored completely\n", prose.Plural(loss.Holds, "hold"))
		}
		if loss.Buckets {
			a.Printf("the buckets could not be restored completely\n")
		} else if doubt := st.Buckets.Doubt(); doubt != nil {
			a.Printf("not counted: %v\n", doubt)
		}
		printMissingAlready(a, st)
		printRelayed(a, st, "would be out of reach until it finds another relay")
		a.PrintKinds("judged", loss.Kinds)
		printOutcome(a, standing, loss)
	})
}

func printMissingAlready(a *cli.App, st status.Status) {
	if a.OmitsNetworkRows() {
		printTroubledDisks(a, "missing already: some data in", st)
		return
	}
	for _, h := range st.Holders {
		if line := health.Trouble(h); line != "" {
			a.Printf("missing already: operator %s, node %s: %s\n", h.Name, h.Node.Short(), line)
		}
	}
}

// printOutcome says what would become of the stored data.
func printOutcome(a *cli.App, standing poll.Standing, loss status.Loss) {
	st, r := loss.After, loss.After.Report
	if n := st.Reach.Segments; n > 0 {
		a.Printf("out of reach, and not lost: %d of %s\n", n, prose.Plural(r.Segments, "segment"))
	}
	switch {
	case len(st.Deleted) > 0:
		a.Printf("every snapshot was deleted; whether they can be brought back: %v\n", remedy.Command{"status"})
	case r.Segments == 0 && standing.Freshness == ledger.FreshUnknown:
		a.Printf("%s\n", a.NewestFound(standing))
	case r.Segments == 0:
		a.Printf("nothing is stored yet\n")
	case st.Doubtful > 0 && r.LostCount == 0:
		a.Printf("%s\n", a.Terms(prose.Plural(st.Doubtful, "segment")+" would be in doubt: they need shards that holders list but have not proved",
			"some data would be in doubt: it needs a disk that has failed a test"))
	case r.LostCount == 0 && loss.Buckets:
		a.Printf("lost: writes to the buckets since their last commit\n")
	case r.LostCount == 0 && st.Reach.Segments > 0:
	case r.LostCount == 0 && a.OmitsNetworkRows():
		a.PrintSentence("after that loss, " + health.Margin(st))
	case r.LostCount == 0:
		a.PrintSentence(fmt.Sprintf("%s would survive: the worst segment has %s and needs %d; %s",
			everyByte(st), prose.Plural(r.Worst.Live, "shard"), r.Worst.Code.K, health.Margin(st)))
	default:
		segments := a.Terms(fmt.Sprintf("%d of %s, ", r.LostCount, prose.Plural(r.Segments, "segment")), "")
		a.Printf("lost: %s%s; %d of %s\n", segments, prose.FormatSize(r.LostBytes), len(loss.Broken), prose.Plural(loss.Snapshots, "snapshot"))
	}
}

func whatIsLost(loss status.Loss) string {
	snapshots := fmt.Sprintf("%d of %s", len(loss.Broken), prose.Plural(loss.Snapshots, "snapshot"))
	switch {
	case loss.Buckets:
		return "objects of the buckets" + prose.Mark(len(loss.Broken) > 0, " and "+snapshots)
	case loss.Holds > 0:
		return "locked versions" + prose.Mark(len(loss.Broken) > 0, " and "+snapshots)
	case loss.After.Buckets != nil && loss.Snapshots == 0:
		return "earlier states of the buckets"
	}
	return snapshots
}

// afterwards answers in one sentence what a loss would do, and what is next.
func afterwards(loss status.Loss, standing poll.Standing, copies []holdings.Copy, choice prose.Terms) remedy.Remedy {
	st := loss.After
	backups := "backups would go on"
	if st.Voters.Accept() && !st.Room.Enough() {
		backups = fmt.Sprintf("no backup would be possible: %d of a segment's shards would find a node with free space, and %d are needed", st.Room.Shards, st.Room.Needed)
	}
	if st.Room.Code != nil || st.OnlyLimited() {
		backups = health.RefusesBackups(st)
	}
	if !st.Voters.Accept() {
		backups = fmt.Sprintf("no backup would be possible: %d of %d members would vote, and %d are needed", st.Voters.Able, st.Voters.Members, st.Voters.Quorum)
	}
	if !st.AcceptsBackups() {
		backups = choice.Of(backups, "backups would stop until the disk is replaced")
	}
	f := st.Findings(standing)
	switch health.FateOf(loss, f) {
	case health.FateSnapshotsLost, health.FateObjectsLost:
		return remedy.Stepf("not safe: %s would be lost; next: %v", whatIsLost(loss), againstLoss(st, copies, "spread new backups over more operators"))
	case health.FateUnusable:
		c, _ := health.OfBuckets(st.Buckets)
		return remedy.Stepf("not safe: %s", c.String())
	case health.FateCutOff:
		return remedy.Stepf("not safe: no data would be lost, but some would be out of reach until its nodes find another relay; %s", backups)
	case health.FateDoubtful:
		return remedy.Stepf("not safe: some data might be lost; next: %v", remedy.Command{"check", "--read-data"})
	case health.FateInTrash:
		return remedy.Stepf("not safe: every snapshot is in the trash, which whatif does not examine; next: %v", remedy.Command{"status"})
	case health.FateUnsure:
		if health.DoubtsBuckets(f) {
			return remedy.Stepf("not known: %s; everything else would survive; %s", f.Doubt.Error(), backups)
		}
		return remedy.Stepf("not known: newer snapshots may exist; what is known would survive; %s", backups)
	case health.FateNothing:
		return remedy.Stepf("there is nothing to lose; %s", backups)
	}
	if st.Places != nil && st.Places.NeedsKitCopy {
		return remedy.Stepf("every byte would survive; %s; %s", health.KitCondition, backups)
	}
	return remedy.Stepf("every byte would survive; %s", backups)
}
