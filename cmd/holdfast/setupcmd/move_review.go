package setupcmd

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"holdfast/app/move"
	"holdfast/bucket"
	"holdfast/bucket/roots"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/fromcopy"
	"holdfast/cmd/holdfast/snaps"
	"holdfast/gateway/bucketcopy"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/vault"
	"holdfast/vault/datakind"
)

// review shows what a pass has found, and makes the new vault if there is none.
func (m *mover) review(ctx context.Context, s move.Survey) error {
	limit, err := m.rulesFor(s)
	if err != nil {
		return err
	}
	if m.shown == "" {
		m.showContents(s)
		m.showStates(s.States)
	}
	m.session.Record(m.planOf(s, limit))
	if err := m.announceCopy(s); err != nil {
		return err
	}
	if err := m.settleLocks(ctx, s, limit); err != nil {
		return err
	}
	if !m.move.Created() {
		err = m.newVault(ctx, s)
	} else if m.session.timers.Dry {
		err = errPlanned
	}
	if err != nil {
		return err
	}
	if err := m.announceKit(ctx); err != nil || m.copy == nil {
		return err
	}
	return m.copy.Download(ctx, m.needed)
}

func (m *mover) showContents(s move.Survey) {
	var versions, size int64
	buckets := 0
	for _, b := range s.Buckets.Buckets {
		if b.Name != roots.Bucket {
			buckets, versions, size = buckets+1, versions+b.Objects+b.OldVersions, size+b.Bytes+b.OldBytes
		}
	}
	m.session.say("Vault %s has %s, %s, %s (%s in %s) and %s to carry.", m.plan.Name,
		datakind.Snapshots.Count(int64(s.Snapshots)), datakind.Objects.Count(int64(s.Objects)), datakind.BucketObjects.Count(versions),
		prose.FormatSize(size), prose.Plural(buckets, "bucket"), datakind.IPFSRoots.Count(s.Buckets.Roots))
	for _, d := range s.Revoked {
		m.session.Warn("device %s is revoked, so its %s may include a thief's; they are carried unless --skip names them",
			d.Device, prose.Plural(d.Snapshots, "snapshot"))
	}
}

func (m *mover) showStates(states []move.HeldState) {
	if len(states) == 0 {
		return
	}
	m.session.say("These held states of the buckets are carried too, unless --skip names their IDs:")
	for _, s := range states {
		m.session.line("  %.8s  %s  held until %s%s", s.Entry.Hex(), typed.FormatTime(s.At), dateOf(s.HeldUntil), prose.Mark(s.Left, "  STAYS BEHIND"))
	}
}

// settleLocks lists strict holds and locks before anything is carried, and again if a later pass finds others.
func (m *mover) settleLocks(ctx context.Context, s move.Survey, limit time.Duration) error {
	lines, carried := lockLines(s)
	listing := "\n" + strings.Join(lines, "\n")
	if listing == m.shown {
		return nil
	}
	if m.shown = listing; len(lines) == 0 {
		m.session.say("It has no strict holds and no locked versions.")
		return nil
	}
	m.session.say("\nStrict holds and locks keep their data until their dates, also in the new vault. " +
		"If the words or a key were stolen, some may be a thief's:")
	for _, line := range lines {
		m.session.line("  %s", line)
	}
	m.session.say("To leave one behind, add --leave with the snapshot's ID, BUCKET or BUCKET/PREFIX. " +
		"Its data is still carried, unless --skip names it.")
	if m.move.Created() && len(m.session.leave) > 0 {
		m.session.Warn("--leave cannot end the holds that an earlier run has made in the new vault")
	}
	m.warnWeakened(s, limit)
	if !carried || m.session.timers.Dry {
		return nil
	}
	return m.agree(ctx, "Carry these strict holds and locks?")
}

// lockLines also reports whether any of them is carried.
func lockLines(s move.Survey) (lines []string, carried bool) {
	const left = "  STAYS BEHIND"
	for _, h := range s.Holds {
		carried = carried || !h.Left
		lines = append(lines, fmt.Sprintf("%.8s  strict hold until %s  %s  %s%s",
			h.Snapshot.ID(), dateOf(h.Until), h.Snapshot.Device, snaps.SourceText(h.Snapshot), prose.Mark(h.Left, left)))
	}
	for _, l := range s.Buckets.Locks {
		if l.Left > 0 {
			lines = append(lines, fmt.Sprintf("%s  the locks of %s%s", l.Bucket, prose.Plural(int(l.Left), "version"), left))
		}
		if l.Versions > 0 {
			carried, lines = true, append(lines, bucketLines(l)...)
		}
	}
	return lines, carried
}

func bucketLines(l bucketcopy.Locks) []string {
	lines := []string{fmt.Sprintf("%s  %s, %s: %d in compliance mode, %d in governance mode, %d with a legal hold%s",
		l.Bucket, datakind.LockedVersions.Count(l.Versions), prose.FormatSize(l.Bytes), l.Compliance, l.Governance, l.Legal,
		prose.Mark(l.OnlyHeld > 0, fmt.Sprintf("; only holds keep the locks of %d", l.OnlyHeld)))}
	for _, v := range l.First {
		until := prose.Mark(v.Mode != bucket.NoMode, "  "+modeOf(v.Mode)+" until "+dateOf(v.Until))
		lines = append(lines, fmt.Sprintf("  %s/%s%s%s", l.Bucket, v.Key, until, prose.Mark(v.Hold == bucket.HoldOn, "  legal hold")))
	}
	if more := l.Versions - int64(len(l.First)); more > 0 {
		lines = append(lines, fmt.Sprintf("  and %d more%s; holdfast bucket locked %s lists all",
			more, prose.Mark(!l.Until.IsZero(), ", until "+dateOf(l.Until)+" at the latest"), l.Bucket))
	}
	return lines
}

func dateOf(t time.Time) string { return t.Local().Format(time.DateOnly) }

func modeOf(mode bucket.Mode) string {
	return map[bucket.Mode]string{bucket.Governance: "governance", bucket.Compliance: "compliance"}[mode]
}

func (m *mover) warnWeakened(s move.Survey, limit time.Duration) {
	const remedy = "; to keep it as it is, raise the new vault's limit with --strict-holds"
	for _, h := range s.Holds {
		if h.Weakened(s.Now, limit) {
			m.session.Warn("the strict hold of snapshot %.8s becomes a plain one, which a request can overrule%s", h.Snapshot.ID(), remedy)
		}
	}
	for _, l := range s.Buckets.Locks {
		if l.Weakened(s.Now, move.Rules(s.Charter).StrictHolds, limit) {
			m.session.Warn("compliance mode in bucket %s gets strict holds of only %s at a time%s", l.Bucket, days(limit), remedy)
		}
	}
}

// agree asks a question whose default is no, unless --yes has answered it.
func (m *mover) agree(ctx context.Context, question string) error {
	switch {
	case m.session.yes:
		return nil
	case !m.session.asks(true):
		return exit.WithHint(fmt.Errorf("there is no terminal to ask on: %s", question), exit.Usage,
			"check the list that --dry-run shows, and add --yes")
	}
	answer, err := m.session.AskLine(ctx, question+" [y/N]")
	if answer = strings.ToLower(typed.Plain(answer)); err == nil && answer != "y" && answer != "yes" {
		err = vault.ErrDeclined
	}
	return err
}

func (f *flags) defineBranches(fl *pflag.FlagSet) {
	f.from.AddBranch(fl)
	fl.StringVar(&f.from.OtherBranch, "other-branch", "", "if a copy's history has forked: `keep` or reject the snapshots of the branches that are not taken")
}

func (f *flags) checkBranches() error {
	if f.from.Address == "" && f.from.Branch+f.from.OtherBranch != "" {
		return exit.Usagef("--branch and --other-branch need --%s", fromOffsiteFlag)
	}
	switch move.Answer(f.from.OtherBranch) {
	case "", move.Keep, move.Reject:
		return nil
	}
	return exit.Usagef("--other-branch %.40q: give keep or reject", f.from.OtherBranch)
}

// reviewBranches asks for the choice before the long part.
func (m *mover) reviewBranches(s move.Survey) error {
	if m.shown == "" {
		fromcopy.PrintFork(m.session.App, s.Fork)
	}
	if !s.Undecided || m.anyway || m.noSwitch || m.session.timers.Dry {
		return nil
	}
	return exit.WithRemedy(errors.New("nothing was carried: "+strings.Join(s.Doubts, "; ")), exit.Network,
		remedy.Stepf("add that to the same command; %v shows the snapshots of each branch", remedy.Command{"recover", "--offsite", "with", "--list"}))
}
