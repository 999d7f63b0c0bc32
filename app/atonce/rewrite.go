package atonce

import (
	"context"
	"fmt"

	"holdfast/health/lossalarm"
	"holdfast/internal/prose"
	"holdfast/vault"
	"holdfast/vault/backuprun"
	"holdfast/vault/catalog"
)

// AgreeToRewrite returns nil if the person agrees that some snapshots are replaced by ones that lack the listed files.
// It refuses while any of them must stay, since that one would keep the files.
func (o *Owner) AgreeToRewrite(ctx context.Context, s *vault.Session, old []catalog.Snapshot) error {
	d, err := sortByWaits(ctx, s, "snapshot", old)
	if err != nil {
		return err
	}
	if err := d.refusal(); err != nil {
		return err
	}
	d.stakes.addEndedLosses(ctx, s, d.entries())
	o.announce(d)
	o.say("the new snapshots keep all other files, the times and the holds; exclude the files from future backups too")
	return o.Confirm(ctx, fmt.Sprintf("Take these files out of %s for good? There is no undo.", prose.Plural(len(old), d.Noun)))
}

// DeleteRewritten deletes the originals of verified replacements. It does not ask again after AgreeToRewrite.
func (o *Owner) DeleteRewritten(ctx context.Context, s *vault.Session, old []catalog.Snapshot, reason string) error {
	d, err := PlanReplaced(ctx, s, old)
	if err != nil {
		return err
	}
	if len(d.Going) == 0 {
		return d.refusal()
	}
	if err := o.deleteAgreed(ctx, s, d, reason); err != nil {
		return err
	}
	o.warnOfRewrittenLosses(ctx, s)
	return nil
}

// warnOfRewrittenLosses shows the alarms that only the person can end, since their files may be gone for good.
func (o *Owner) warnOfRewrittenLosses(ctx context.Context, s *vault.Session) {
	losses, _ := backuprun.Losses(ctx, s) // AgreeToRewrite has warned if they cannot be read
	for _, l := range losses {
		if l.Last.Rewrites() > 0 {
			o.warn("%s", lossalarm.InSource(l))
		}
	}
}
