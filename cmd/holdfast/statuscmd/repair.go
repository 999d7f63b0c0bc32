package statuscmd

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"time"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/progress"
	"holdfast/health"
	"holdfast/health/situation"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/p2p/poll"
	"holdfast/vault"
	"holdfast/vault/status"
)

const (
	defaultRepairTimeout = 5 * time.Minute
	obstacleTimeout      = 30 * time.Second // enough for a node that is just starting
	repairLookEvery      = 2 * time.Second
)

// RepairCommand is holdfast repair.
func RepairCommand(a *cli.App) *cobra.Command {
	var timeout time.Duration
	c := &cobra.Command{
		Use: "repair", Short: "have missing data rebuilt now, and wait until all is there", Args: cli.Exactly(0),
		Long: "Has the vault checked and repaired now, and shows how many pieces of data are still missing.\n" +
			"The nodes do the work, and go on if you interrupt the command. They also do it without being\n" +
			"asked, so use it to know when the next node may be restarted.\n\n" +
			"Exits with 0 only when nothing is missing. Otherwise it names the obstacle, and exits with 4,\n" +
			"or with 21 if data cannot be read. It waits 30 seconds for a node that is away or full.\n" +
			"The data of a silent node is rebuilt only after its grace, which is a day by default.\n" +
			"Each node looks for its files for up to a minute, and sends samples; holdfast check examines all data.",
		Example: "  holdfast repair\n  holdfast repair --timeout 1h",
		RunE: func(c *cobra.Command, _ []string) error {
			return runRepair(progress.WithSteps(c.Context(), a), a, timeout)
		},
	}
	cli.SpanFlag(c.Flags(), &timeout, "timeout", defaultRepairTimeout, "give up after this long without progress, such as 1h")
	return c
}

// repairMessage is printed by repair at its first look, and whenever the number of missing shards has changed.
type repairMessage struct {
	Vault   string `json:"vault"`
	Shards  int64  `json:"shards"`  // that there must be, with the rows of the buckets' open logs
	Missing int64  `json:"missing"` // of these, that no holder has shown
}

func (repairMessage) MessageType() string { return "repair" }

// repairing is one run of the command.
type repairing struct {
	app      *cli.App
	session  *vault.Session
	standing poll.Standing
	status   status.Status
	outdated []string // members that do not know the request
	hadLoss  bool     // a holder has answered, and lacked shards
}

func runRepair(ctx context.Context, a *cli.App, timeout time.Duration) error {
	s, standing, err := a.Synced(ctx)
	if err != nil {
		return err
	}
	defer s.Close()
	r := &repairing{app: a, session: s, standing: standing}
	if err := r.await(ctx, timeout); err != nil {
		return err
	}
	missing, all := r.status.Gaps()
	if missing > 0 {
		return r.obstacle(ctx)
	}
	f := r.status.Findings(r.standing)
	if f.Deleted || f.Wrong > 0 || f.Doubt != nil {
		return cmp.Or(incomplete(f), notSafe(f))
	}
	a.Annotatef("nothing is missing%s\n", prose.Mark(all > 0 && !a.OmitsNetworkRows(), fmt.Sprintf(": all %d shards are there", all)))
	return nil
}

// await looks again and again, until nothing is missing or progress has stopped.
func (r *repairing) await(ctx context.Context, timeout time.Duration) (err error) {
	shown, fewest, progress := int64(-1), int64(math.MaxInt64), time.Now()
	for first := true; ; first = false {
		began := time.Now()
		if err := r.look(ctx); err != nil {
			return err
		}
		missing, all := r.status.Gaps()
		if missing != shown {
			r.show(missing, all)
			shown = missing
		}
		if missing == 0 {
			return ctx.Err()
		}
		if first {
			r.outdated = r.session.Inspector.AskForRepair(ctx)
		}
		if left := missing + r.knownLosses(); left < fewest {
			fewest, progress = left, time.Now()
		}
		if time.Since(progress) >= r.patience(timeout) {
			return ctx.Err()
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(max(repairLookEvery, 2*time.Since(began))): // a large vault leaves the nodes time to work
		}
		if r.standing, err = r.session.Replica.Sync(ctx); err != nil {
			return err
		}
	}
}

// look asks the holders. They may list shards that they have lost, so a second look at all files confirms that
// nothing is missing. After a loss it takes as many samples as an audit.
func (r *repairing) look(ctx context.Context) (err error) {
	if r.status, err = r.session.Inspector.Status(ctx, status.StatusSamples); err != nil {
		return err
	}
	r.hadLoss = r.hadLoss || len(r.status.Lacking()) > 0
	if missing, _ := r.status.Gaps(); missing > 0 {
		return nil
	}
	samples := status.StatusSamples
	if r.hadLoss {
		samples = status.AuditSamples
	}
	r.status, err = r.session.Inspector.StatusOfFiles(ctx, samples)
	r.hadLoss = r.hadLoss || len(r.status.Lacking()) > 0
	return err
}

// knownLosses shows the progress at a holder in doubt, all of whose shards count as missing until the last is back.
func (r *repairing) knownLosses() (n int64) {
	for _, h := range r.status.Holders {
		n += h.Missing + h.Known
	}
	return n
}

// patience is how long the command waits for progress.
func (r *repairing) patience(timeout time.Duration) time.Duration {
	switch {
	case r.status.Gone > 0:
		return 0
	case r.status.NextForGaps(r.standing).Kind != status.StepWait, len(r.outdated) == r.standing.Members:
		return min(timeout, obstacleTimeout)
	}
	return timeout
}

func (r *repairing) show(missing, all int64) {
	r.app.Report(repairMessage{Vault: r.session.Replica.Vault().String(), Shards: all, Missing: missing}, func() {
		if missing > 0 {
			r.app.Say("waiting for %d of %d pieces", missing, all)
		}
	})
}

// obstacle is the error for shards that are still missing.
func (r *repairing) obstacle(ctx context.Context) error {
	s := r.session
	f := health.Facts{Name: s.Replica.Name(), Vault: s.Replica.Vault(), Charter: s.Replica.Charter(), Standing: r.standing, Status: r.status, Now: r.status.Asked}
	f.Store, f.Copies = situation.Of(s.Replica.Home.Dir, f.Charter), health.CountCopies(s, &f.Status)
	step := f.Status.NextForGaps(r.standing)
	code, why, next := exit.Below, "repair cannot go on", f.Store.Plan(step)
	f.Ends = s.Inspector.Ends(ctx)
	if plan := f.PlanForEnds(step); plan != nil {
		next = plan
	}
	switch {
	case f.Status.Report.LostCount > 0:
		code, why = exit.OutOfReach, "some data cannot be read now"
	case step.Kind == status.StepMakeRoom, step.Kind == status.StepMoreSpace:
		why = r.app.Terms("the nodes have no space for them", "the disks have no space for them")
	case step.Kind == status.StepStartGateway:
		why = "only a gateway can complete the newest writes to the buckets"
	case len(step.Partial) > 0 && len(step.Partial) == len(step.Names) && len(step.Folders) == 0:
		why = "a volume is missing at " + prose.Some(step.Partial)
	case step.Kind != status.StepWait && len(f.Silent()) > 0:
		why = r.app.Terms("there is no answer from "+prose.Some(f.Silent()), f.Store.Holding(f.Silent()...).Cause())
	case step.Kind == status.StepWait && f.Status.Whole():
		why = "the gateway has not completed its newest writes yet"
		next = remedy.Plan{{Kind: health.RepairNow, Text: "restart the gateway, or wait ten minutes; then", Command: remedy.Command{"repair"}}}
	case step.Kind == status.StepWait && len(r.outdated) > 0:
		why = "the older program of " + r.app.Terms(prose.Some(r.outdated), "the store") + " repairs only after hours"
		next = remedy.Plan{{Kind: health.RepairNow, Text: r.app.Terms("upgrade those nodes, or wait; then", r.app.Sprintf("restart it with %v, or wait; then",
			remedy.Command{"store", "stop"})), Command: remedy.Command{"repair"}}}
	case step.Kind == status.StepWait:
		why = "repair makes no progress"
		keepsTrying := r.app.Terms("the nodes keep trying, and their logs name each failure", "the store keeps trying, and its log names each failure")
		next = remedy.Plan{{
			Kind: health.RepairNow, Text: keepsTrying + "; to wait longer", Command: remedy.Command{"repair", "--timeout", "3h"},
		}}
	}
	missing, all := f.Status.Gaps()
	return exit.WithRemedy(fmt.Errorf("%d of %d pieces are still missing: %s", missing, all, why), code, next...)
}
