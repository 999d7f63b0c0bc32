package statuscmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"holdfast/app/diagnosis"
	"holdfast/cmd/holdfast/announce"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/progress"
	"holdfast/cmd/holdfast/snaps"
	"holdfast/health"
	"holdfast/health/situation"
	"holdfast/internal/ident"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/vault/buckets/bucketview"
	"holdfast/vault/catalog"
	"holdfast/vault/check"
	"holdfast/vault/datakind"
	"holdfast/vault/failure"
	"holdfast/vault/object"
	"holdfast/vault/status"
)

func CheckCommand(a *cli.App) *cobra.Command {
	var all, audit bool
	var subset string
	c := &cobra.Command{
		Use: "check [SNAP...]", Short: "verify the stored data itself, not what caches say of it",
		Long: "Looks for every piece of the data and, if this machine has read rights, walks every snapshot and bucket.\n" +
			"It names the files, objects, versions and IPFS roots that are lost or out of reach.\n" +
			"With --read-data all pieces, spare ones included, are fetched, verified and compared with each\n" +
			"other, and a device with read rights decrypts every chunk. A device that has recorded false\n" +
			"chunk locations is reported. Named snapshots must exist; the whole vault is checked all the same.\n\n" +
			"--audit runs the same check as the nodes' own audits and needs no read rights: each node signs a\n" +
			"list of its pieces and proves 459 random samples. This detects the loss of 1 % of its pieces\n" +
			"with a probability of 99 %.",
		Example: "  holdfast check\n  holdfast check --audit\n  holdfast check --read-data\n  holdfast check --read-data-subset 5%",
		RunE: func(c *cobra.Command, refs []string) error {
			if audit {
				if all || subset != "" {
					return exit.Usagef("--audit cannot be used with --read-data or --read-data-subset")
				}
				if len(refs) > 0 {
					return exit.Usagef("--audit takes no snapshots: it covers the whole vault")
				}
				return runAudit(c.Context(), a)
			}
			o := check.Options{Trees: true, IncompleteRoot: incompleteRoot}
			if all {
				o.ReadData = 1
			}
			if subset != "" {
				if err := o.SetSubset(subset); err != nil {
					return exit.BadValue("read-data-subset", err)
				}
				if all && o.ReadData < 1 {
					a.Warn("--read-data-subset overrides --read-data: only %s of the data is read; leave it out to read everything", subset)
				}
			}
			return checkVault(progress.WithSteps(c.Context(), a), a, o, refs)
		},
	}
	c.Flags().BoolVar(&audit, "audit", false, "have every node prove random samples of what it holds")
	c.Flags().BoolVar(&all, "read-data", false, "read and verify all data")
	c.Flags().StringVar(&subset, "read-data-subset", "", "read and verify a percentage (5%), a size (2G), or one of several fixed groups (2/7)")
	return c
}

var (
	errBadShards = diagnosis.NodesError("some spare data is missing or damaged; everything can still be read")
	errDoubtful  = diagnosis.NodesError("some pieces are missing or damaged; whether everything can be read is in doubt")
	errReach     = diagnosis.NodesError("some data cannot be read now")
	errLostItems = errors.New("some data is lost; the items are listed above")
	errGoneItems = diagnosis.NodesError("some stored data is gone; the items are listed above")
	errBadData   = errors.New("some data in the vault failed verification")
	errClosed    = errors.New("some snapshots cannot be opened here; everything else is in order")
)

func checkVault(ctx context.Context, a *cli.App, o check.Options, refs []string) error {
	start := time.Now()
	s, st, err := a.Synced(ctx)
	if err != nil {
		return err
	}
	defer s.Close()
	if err := requireSnapshots(ctx, a, s.Catalog, refs); err != nil {
		return err
	}
	if !s.Replica.Rights().CanRead() {
		o.Trees = false
	}
	h, err := check.Run(ctx, s, o)
	if err != nil {
		return err
	}
	now, st, err := check.StatusAfter(ctx, s, &h, st)
	if err != nil {
		PrintBad(a, h.Bad)
		return err
	}
	health.CountCopies(s, &now)
	health.FindLeads(ctx, s, &now)
	findings := h.Findings(now, st)
	PrintCheck(a, h, now, s.Replica.Charter(), st, time.Since(start))
	switch {
	case len(h.IllCoded) > 0 || h.Missing > 0 || len(h.False) > 0:
		return exit.WithHint(errBadData, exit.Integrity, "the damaged items are listed above; restore from another snapshot")
	case len(now.Rescue.From) > 0:
		return unreadable(now, remedy.Remedy{})
	case slices.ContainsFunc(h.Damaged, func(d datakind.Damage) bool { return d.Lost }) && findings.Lost > 0:
		return lostItems(a.Situation(), now)
	case findings.Lost > 0 && o.ReadData < 1:
		return unreadable(now, remedy.Remedy{Text: a.Sprintf("try again when more nodes are up; restore and %v also look at other nodes", remedy.Command{"check", "--read-data"})})
	case findings.Lost > 0, len(h.Broken) > 0:
		return exit.AwaitNodes(errReach, exit.OutOfReach, remedy.Stepf("try again when more nodes are up"))
	case findings.Doubtful > 0:
		return inDoubt()
	case h.BucketErr != nil:
		return explainBuckets(h.BucketErr)
	case findings.Missing > 0 && now.Whole() && h.Present == h.Shards && now.Buckets.Alarm() != "":
		c, _ := health.OfBuckets(now.Buckets)
		return announce.Attention(c)
	case findings.Missing > 0:
		return exit.AwaitNodes(errBadShards, exit.Below, remedy.Stepf("repair or replace the nodes named above; %v shows the progress", remedy.Command{"status"}))
	}
	return cmp.Or(closedEnd(h.Closed, s.Replica.History.Revoked), incomplete(findings), notSafe(findings))
}

// lostItems is the error for items that no copy of this machine has.
func lostItems(store situation.Store, st status.Status) error {
	if st.CopiesUnseen {
		plan := remedy.Plan{situation.GivingUp("store them again from their source, and delete the damaged snapshots to end the alarm", nil)}
		return exit.WithRemedy(errGoneItems, exit.OutOfReach, store.WithDisks(situation.UnlessElsewhere(plan))...)
	}
	plan := remedy.Plan{situation.GivingUp("store them again from their source, or take them from a copy of the vault", nil)}
	return exit.WithRemedy(errLostItems, exit.OutOfReach, store.WithDisks(plan)...)
}

// explainBuckets gives the failure of the buckets' check its exit code.
func explainBuckets(err error) error {
	if err = fmt.Errorf("the buckets could not be checked completely: %w", err); errors.Is(err, object.ErrUnreadable) {
		return exit.WithRemedy(err, exit.Integrity, remedy.Stepf("%v shows whether a deleted commit can be brought back", remedy.Command{"trash", "list"}))
	}
	if errors.Is(err, catalog.ErrOlderKeys) {
		return exit.WithRemedy(err, exit.NoRight, health.HintNewestKey())
	}
	return exit.AwaitNodes(err, exit.OutOfReach, remedy.Stepf("try again when more nodes are up"))
}

// requireSnapshots fails for an ID that the vault lacks: a clean check would seem to vouch for it.
func requireSnapshots(ctx context.Context, a *cli.App, cat *catalog.Catalog, refs []string) error {
	for _, ref := range refs {
		_, err := cat.Resolve(ctx, ref, catalog.Filter{})
		if typed.Ref(ref) == catalog.Latest && !errors.Is(err, catalog.ErrNoSnapshot) { // every device's is checked
			continue
		}
		if err != nil {
			return err
		}
	}
	if len(refs) > 0 {
		a.Warn("the whole vault is checked, not only the named snapshots")
	}
	return nil
}

func inDoubt() error {
	return exit.WithRemedy(errDoubtful, exit.Below, remedy.Stepf("run %v", remedy.Command{"check", "--read-data"}))
}

// notSafe returns an error if a check has found no damage, and the vault is still not safe.
func notSafe(f status.Findings) error {
	if v := f.Verdict(); !v.Safe() {
		return exit.WithRemedy(fmt.Errorf("%w: the verdict is %s", announce.ErrAttention, v), exit.Attention, remedy.Stepf("the first line of %v gives the reason and the next step", remedy.Command{"status"}))
	}
	return nil
}

// incomplete returns an error if the vault may hold data that was not judged.
func incomplete(f status.Findings) error {
	switch {
	case errors.Is(f.Doubt, bucketview.ErrLacksKey):
		return exit.WithRemedy(f.Doubt, exit.NoRight, health.HintNewestKey())
	case errors.Is(f.Doubt, bucketview.ErrBlind):
		return exit.WithHint(f.Doubt, exit.NoRight, "run the same command on a device that may read")
	case health.DoubtsBuckets(f):
		return exit.AwaitNodes(f.Doubt, exit.Network, remedy.Stepf("try again when more operators answer; %v gives the reason", remedy.Command{"status"}))
	case f.Doubt != nil:
		return exit.AwaitNodes(failure.WorkError{Work: "only the known snapshots were checked", Err: f.Doubt}, exit.Network, remedy.Stepf("try again when more operators answer; %v names the silent ones", remedy.Command{"status"}))
	}
	return nil
}

// closedEnd chooses the exit code where nothing is wrong but that snapshots are closed. What
// a revoked device has left so is no news.
func closedEnd(closed []catalog.Snapshot, revoked map[ident.PublicKey]bool) error {
	var end error
	for _, snap := range closed {
		switch {
		case revoked[snap.Link.Entry.Lane]:
		case errors.Is(snap.Closed, catalog.ErrOlderKeys):
			end = cmp.Or(end, exit.WithRemedy(errClosed, exit.NoRight, health.HintNewestKey()))
		default:
			return exit.WithRemedy(errClosed, exit.Integrity,
				remedy.Stepf("check the device that made them; %v blocks it, and %v removes them",
					remedy.Command{"vault", "device", "revoke", "DEVICE", "--phrase-file", "KIT"}, remedy.Command{"forget", "SNAP", "--apply"}))
		}
	}
	return end
}

func PrintCheck(a *cli.App, h check.Health, now status.Status, ch ledger.Charter, st poll.Standing, took time.Duration) {
	findings := h.Findings(now, st)
	a.Annotate(func() {
		now.Withstands = h.Operators // a repair during the check is not yet read
		line := headlineFor(a, findings, now, ch, st)
		if store := a.Situation(); store.Alone && store.HasFault() {
			line = remedy.Stepf("%s%s; next: %v", verdictLabel(findings, now), store.Cause(), store.Next())
		}
		a.PrintSentence(a.Sprintf("%v", line))
	})
	PrintBad(a, h.Bad)
	printDamage(a, h, len(now.Rescue.From) > 0)
	a.Report(checkMessageOf(a, h, findings, now, took), func() {
		if a.OmitsNetworkRows() {
			printEffort(a, h, took)
		} else {
			a.Printf("%s: %d of %s are there; %s, %s looked up, %d missing; %s read; took %s\n", prose.Plural(h.Segments, "segment"), h.Present, prose.Plural(h.Shards, "shard"), prose.Plural(h.Snapshots, "snapshot")+prose.Mark(h.Buckets > 0, ", "+prose.Plural(h.Buckets, "bucket")), prose.Plural(int(h.Chunks), "chunk"), h.Missing, prose.FormatSize(h.Read), prose.FormatSpan(took))
		}
		for _, s := range h.Broken {
			id, _, _ := strings.Cut(s, ":")
			a.Printf("snapshot %s\n", a.Terms(prose.Cut(prose.OneLine(s), 160), id+" cannot be read completely"))
		}
		if h.BucketErr != nil {
			a.Printf("buckets: %s\n", prose.Cut(prose.OneLine(h.BucketErr.Error()), 200))
		}
		if c, ok := health.OfBuckets(now.Buckets); ok {
			a.Printf("ATTENTION: %s\n", c)
		}
		for _, snap := range h.Closed {
			a.Printf("%s\n", snaps.ClosedLine(snap))
		}
		for _, s := range h.IllCoded {
			a.Printf("the data %s was encoded incorrectly by the device that wrote it\n", s)
		}
		for _, f := range h.False {
			a.Printf("device %s %s: %s not where the device recorded, for example in the data %.8s\n", f.Name, prose.Short(f.Lane.String()), prose.Plural(f.Chunks, "chunk"), f.Segment.Hex())
		}
		if h.Segments > 0 && !a.OmitsNetworkRows() {
			a.Printf("worst segment: %d of %d shards, any %d rebuild it\n", h.Worst, h.N, h.K)
		}
		a.PrintKinds("checked", h.Kinds)
	})
}

// PrintBad lists the shards that are not there, by the nodes that should have them.
func PrintBad(a *cli.App, bad []check.BadShard) {
	type place struct{ name, why string }
	count := map[place]int{}
	var order []place
	emit := a.Emit
	if a.LikeRestic() {
		emit = a.EmitErr
	}
	store, byFolder := a.Situation(), a.OmitsNetworkRows()
	for _, b := range bad {
		if a.JSON {
			emit(badShardMessageOf(b))
			continue
		}
		p := place{b.Name, health.Reason(b.Err)}
		if byFolder {
			p.name = foldersOf(store, b.Name)
		}
		if count[p]++; count[p] == 1 {
			order = append(order, p)
		}
	}
	for _, p := range order {
		if byFolder {
			a.Printf("%s: %s (%s)\n", p.name, p.why, prose.Plural(count[p], "piece"))
			continue
		}
		if paths := store.Holding(p.name).Paths(); store.Alone && len(paths) > 0 {
			a.Printf("%s in %s: %s (%s)\n", p.name, prose.Some(paths), p.why, prose.Plural(count[p], "piece"))
			continue
		}
		a.Printf("operator %s: %s (%s)\n", p.name, p.why, prose.Plural(count[p], "shard"))
	}
}
