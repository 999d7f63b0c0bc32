package restore

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"holdfast/snapshot/restorer"
	"holdfast/vault/catalog"
)

// Why a source is passed over.
var (
	ErrClosed     = errors.New("its last snapshot cannot be opened on this machine")
	ErrUnfinished = errors.New("its backup was never finished")
)

// Hosts restores the newest snapshot of every host and source, each host into its own folder. A source
// that fails does not stop the others, and the first such error is returned.
func (r *Run) Hosts(ctx context.Context, hosts catalog.AllHosts) error {
	if r.cfg.Options.Delete {
		return fmt.Errorf("%w: %w", restorer.ErrDeleteUnsafe, ErrDeleteHosts)
	}
	if err := r.CheckHosts(ctx, hosts); err != nil {
		return err
	}
	o := r.cfg.Options
	r.noteChosen(hosts.Snapshots())
	r.noteUnrestored(hosts)
	early := hosts
	if len(r.cfg.First) > 0 {
		early = hosts.WithEarlyPasses()
	}
	err := r.early(ctx, o, func(o restorer.Options) error {
		return early.Restore(ctx, o, func(string, ...any) {}, func(snap catalog.Snapshot, o restorer.Options) error {
			return r.earlyIn(ctx, snap, "/", r.BesideNewer(ctx, hosts, snap, o))
		})
	})
	if err != nil {
		return err
	}
	if !o.DryRun { // its early passes have put nothing in place
		hosts = early
	}
	warn := func(format string, args ...any) { r.tell(SourceFailed{Text: fmt.Sprintf(format, args...)}) }
	err = hosts.Restore(ctx, o, warn, func(snap catalog.Snapshot, o restorer.Options) error {
		r.tell(Begun{snap, o.Target})
		return r.full(ctx, snap, "/", r.BesideNewer(ctx, hosts, snap, o))
	})
	if len(r.superseded) > 0 && (r.out.Lost || r.out.OutOfReach) {
		r.tell(Superseded{r.superseded})
	}
	return cmp.Or(err, r.refusal())
}

// noteUnrestored records the snapshots that a restore of all hosts leaves out.
func (r *Run) noteUnrestored(hosts catalog.AllHosts) {
	for _, snap := range hosts.Closed {
		r.passOver(snap, ErrClosed)
	}
	for _, snap := range hosts.Wider {
		r.passed, r.out.Skipped = append(r.passed, snap), r.out.Skipped || hosts.OfAnotherJob(snap)
		r.tell(Wider{snap})
	}
	for _, snap := range hosts.Unfinished {
		r.passOver(snap, ErrUnfinished)
	}
}

// Lose records, before Hosts, a source whose newest snapshot is lost. The snapshot is zero if it is unknown.
func (r *Run) Lose(snap catalog.Snapshot, why error) {
	r.out.Lost = true
	r.passOver(snap, why)
}

func (r *Run) passOver(snap catalog.Snapshot, why error) {
	r.out.Failed++
	r.passed, r.out.Otherwise = append(r.passed, snap), true
	r.tell(PassedOver{snap, why})
}
