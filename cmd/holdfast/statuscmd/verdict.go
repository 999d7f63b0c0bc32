package statuscmd

import (
	"fmt"
	"strings"

	"holdfast/cmd/holdfast/cli"
	"holdfast/health"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/vault/status"
)

// Headline answers in one sentence whether the vault is safe, and what is next.
func Headline(f status.Findings, st status.Status, ch ledger.Charter, standing poll.Standing, plan planner) remedy.Remedy {
	zones := health.SitesClause(st.Sites)
	switch f.Verdict() {
	case status.VerdictSafe:
		return remedy.Stepf("%s%s is there; %s%v%s; %s", health.SafeLabel(st), everyByte(st), health.Margin(st), olderMargin(f, ch), zones, provedSince(st))
	case status.VerdictReduced:
		return remedy.Stepf("%s%s can be read; %s; %d of %s are missing; %s; next: %v",
			health.SafeLabel(st), everyByte(st), health.Margin(st)+zones, f.Missing, prose.Plural(int(f.Shards), "shard"), provedSince(st), plan(st.NextForShards(ch, standing)))
	case status.VerdictEmpty, status.VerdictDeleted:
		return safety(f, st, ch, standing, plan)
	case status.VerdictUnknown:
		return remedy.Stepf("not known to be safe: %s; next: %v", whyUnknown(f, st, standing), plan(st.NextForDoubt(f, standing)))
	case status.VerdictNoBackups:
		return remedy.Stepf("not safe: %s%s; next: %v", health.RefusesBackups(st), zones, plan(st.NextForBackups(standing)))
	case status.VerdictWrong:
		return remedy.Stepf("not safe: some stored data is damaged, or cannot be opened; next: check the items listed below")
	case status.VerdictLost:
		return remedy.Stepf("not safe: %d of %s cannot be read now%s; next: %v",
			f.Lost, prose.Plural(f.Segments, "segment"), prose.Mark(len(st.Rescue.From) > 0, "; "+health.InCopy(st)), plan(st.NextForShards(ch, standing)))
	case status.VerdictDoubtful:
		return remedy.Stepf("not safe: whether %s can be read is in doubt; next: %v", prose.Plural(f.Doubtful, "segment"), remedy.Command{"check", "--read-data"})
	}
	read := everyByte(st) + " can be read"
	if st.Places != nil && len(st.Places.Exposed) > 0 {
		read += ", but not without " + health.DiskNames(st.Places.Exposed) + prose.Mark(!f.Accepts, ", and no backup is possible")
	} else if !f.Accepts {
		read += ", but no backup is possible"
	}
	return remedy.Stepf("not safe: %d of %s are not proved; %s; next: %v", f.Missing, prose.Plural(int(f.Shards), "shard"), read+zones, plan(st.NextForShards(ch, standing)))
}

// whyUnknown words the doubt behind the verdict unknown.
func whyUnknown(f status.Findings, st status.Status, standing poll.Standing) string {
	switch {
	case health.DoubtsBuckets(f):
		return health.WhyBucketsUnknown(f, st)
	case len(standing.Older) > 0:
		return cli.WentBack
	case len(standing.Refused) > 0:
		return standing.Refusals()
	}
	return fmt.Sprintf("only %d of %d members answer", standing.Answers, standing.Members)
}

// everyByte claims nothing of writes to buckets that were not judged.
func everyByte(st status.Status) string {
	return "every " + prose.Mark(st.Buckets.Doubt() != nil, "committed ") + "byte"
}

// olderMargin tells of whole data that has less than today's margin. No repair changes that, so it is no alarm.
func olderMargin(f status.Findings, ch ledger.Charter) remedy.Remedy {
	if f.Margin {
		return remedy.Remedy{}
	}
	return remedy.Stepf(", not %d as for new data: older data is not spread when operators join, but %v spreads it", ch.Away(), health.HintMove())
}

// provedSince says how old the proof is that a verdict rests on.
func provedSince(st status.Status) string {
	if !st.Read.IsZero() {
		return "the oldest proof is from " + prose.Age(st.Read, st.Asked) + " ago"
	}
	if oldest, ok := st.Oldest(); ok && st.Members >= st.Believable {
		return "the oldest proof is from " + prose.Age(oldest, st.Asked) + " ago"
	}
	return "proved by samples only, just now"
}

// safety says what the headline rests on.
func safety(f status.Findings, st status.Status, ch ledger.Charter, standing poll.Standing, plan planner) remedy.Remedy {
	r := st.Report
	if len(st.Deleted) > 0 {
		return allDeleted(st)
	}
	switch f.Verdict() {
	case status.VerdictSafe:
		if st.Places != nil {
			return remedy.Stepf("all %s are there (asked just now); %s", prose.Plural(int(r.Shards), "shard"), health.Margin(st))
		}
		return remedy.Stepf("%sall %s are there (asked just now); any %s may be lost",
			prose.Mark(health.IsCalledSafe(st), "every byte is safe: "), prose.Plural(int(r.Shards), "shard"), prose.Plural(st.Withstands, "operator"))
	case status.VerdictEmpty:
		return remedy.Stepf("nothing is stored yet; next: %v", remedy.Command{"backup", "PATH"})
	case status.VerdictUnknown:
		if len(standing.Older) > 0 || len(standing.Refused) > 0 || health.DoubtsBuckets(f) {
			return remedy.Stepf("not known to be safe: %s", whyUnknown(f, st, standing))
		}
		if r.Segments == 0 {
			return remedy.Stepf("this machine knows of no snapshot, but only %s answered: there may be some; look again when more are up", prose.Plural(standing.Answers, "member"))
		}
		return remedy.Stepf("all %s that this machine knows of are there, but only %s answered: newer snapshots may exist, and nothing is known of these",
			prose.Plural(int(r.Shards), "shard"), prose.Plural(standing.Answers, "member"))
	case status.VerdictNoBackups:
		if r.Segments == 0 {
			return remedy.Stepf("not safe: %s; nothing is stored yet", health.RefusesBackups(st))
		}
		return remedy.Stepf("not safe: %s; the stored data is intact: all %s are there (asked just now)", health.RefusesBackups(st), prose.Plural(int(r.Shards), "shard"))
	case status.VerdictLost:
		return remedy.Stepf("not safe: %s cannot be rebuilt from the nodes that answer now", prose.Plural(f.Lost, "segment"))
	case status.VerdictDoubtful:
		return remedy.Stepf("not safe: %s can be rebuilt only if holders that have failed samples have the rest of what they list", prose.Plural(f.Doubtful, "segment"))
	case status.VerdictWrong:
		return remedy.Stepf("not safe: some stored data failed verification, or cannot be opened")
	}
	if st.Whole() && st.Buckets != nil {
		return remedy.Stepf("not safe: all %s are there, but the newest writes to the buckets are on too few operators", prose.Plural(int(r.Shards), "shard"))
	}
	return remedy.Stepf("%s can be read, but shards are missing: the worst segment has %s and needs %d; %s; %v",
		everyByte(st), prose.Plural(r.Worst.Live, "shard"), r.Worst.Code.K, health.Margin(st), outlook(st, ch, standing, plan))
}

// outlook says what becomes of missing shards: members rebuild them if a quorum is up, and
// if there are n operators with room to hold them.
func outlook(st status.Status, ch ledger.Charter, standing poll.Standing, plan planner) remedy.Remedy {
	switch step := st.NextForShards(ch, standing); {
	case standing.Answers < ch.Quorum() && len(standing.Refused) > 0:
		return remedy.Stepf("nothing is repaired or backed up while only %s", standing.Refusals())
	case standing.Answers < ch.Quorum():
		return remedy.Stepf("nothing is repaired or backed up before %d of the %d members answer", ch.Quorum(), len(ch.Members))
	case step.Kind == status.StepReplace && !step.Irreplaceable && len(step.Folders) == 0:
		return remedy.Stepf("the vault admits no other operator to take what %s held; next: %v", strings.Join(step.Names, ", "), plan(step))
	case step.Kind != status.StepWait:
		return remedy.Stepf("next: %v", plan(step))
	}
	return remedy.Stepf("the members rebuild shards that stay missing; check again: %v", remedy.Command{"status"})
}

// planner chooses the remedies for a step.
type planner = func(status.Step) remedy.Plan

// verdictLabel is how a headline begins.
func verdictLabel(f status.Findings, st status.Status) string {
	switch f.Verdict() {
	case status.VerdictSafe, status.VerdictReduced:
		return health.SafeLabel(st)
	case status.VerdictUnknown:
		return "not known to be safe: "
	}
	return "not safe: "
}
