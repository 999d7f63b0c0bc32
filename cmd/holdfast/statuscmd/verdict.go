package statuscmd

import (
	"fmt"
	"strings"

	"holdfast/cmd/holdfast/cli"
	"holdfast/health"
	"holdfast/internal/prose"
	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/vault/status"
)

// Headline answers in one sentence whether the vault is safe, and what is next.
func Headline(f status.Findings, st status.Status, ch ledger.Charter, standing poll.Standing) string {
	zones := health.SitesClause(st.Sites)
	switch f.Verdict() {
	case status.VerdictSafe:
		return health.SafeLabel(st) + fmt.Sprintf("every byte is there; %s%s; %s", health.Margin(st), olderMargin(f, ch)+zones, provedSince(st))
	case status.VerdictReduced:
		return health.SafeLabel(st) + fmt.Sprintf("every byte can be read; %s; %d of %s are missing; %s; next: %s",
			health.Margin(st)+zones, f.Missing, prose.Plural(int(f.Shards), "shard"), provedSince(st), nextForShards(st, ch, standing))
	case status.VerdictEmpty, status.VerdictDeleted:
		return safety(f, st, ch, standing)
	case status.VerdictUnknown:
		return "not known to be safe: " + whyUnknown(f, st, standing) + "; next: " + health.StepText(st.NextForDoubt(f, standing))
	case status.VerdictNoBackups:
		return "not safe: " + health.RefusesBackups(st) + zones + "; next: " + health.StepText(st.NextForBackups(standing))
	case status.VerdictWrong:
		return "not safe: some stored data is damaged, or cannot be opened; next: check the items listed below"
	case status.VerdictLost:
		return fmt.Sprintf("not safe: %d of %s cannot be read now%s; next: %s", f.Lost, prose.Plural(f.Segments, "segment"),
			prose.Mark(len(st.Rescue.From) > 0, "; "+health.InCopy(st)), nextForShards(st, ch, standing))
	case status.VerdictDoubtful:
		return fmt.Sprintf("not safe: whether %s can be read is in doubt; next: holdfast check --read-data", prose.Plural(f.Doubtful, "segment"))
	}
	read := everyByte(st) + " can be read"
	if st.Places != nil && len(st.Places.Exposed) > 0 {
		read += ", but not without " + health.DiskNames(st.Places.Exposed) + prose.Mark(!f.Accepts, ", and no backup is possible")
	} else if !f.Accepts {
		read += ", but no backup is possible"
	}
	return fmt.Sprintf("not safe: %d of %s are not proved; %s; next: %s", f.Missing, prose.Plural(int(f.Shards), "shard"), read+zones, nextForShards(st, ch, standing))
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
func olderMargin(f status.Findings, ch ledger.Charter) string {
	if f.Margin {
		return ""
	}
	return fmt.Sprintf(", not %d as for new data: older data is not spread when operators join, but %s spreads it", ch.Away(), health.HintMove)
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

func nextForShards(st status.Status, ch ledger.Charter, standing poll.Standing) string {
	return health.StepText(st.NextForShards(ch, standing))
}

// safety says what the headline rests on.
func safety(f status.Findings, st status.Status, ch ledger.Charter, standing poll.Standing) string {
	r := st.Report
	if len(st.Deleted) > 0 {
		return allDeleted(st)
	}
	switch f.Verdict() {
	case status.VerdictSafe:
		if st.Places != nil {
			return "all " + prose.Plural(int(r.Shards), "shard") + " are there (asked just now); " + health.Margin(st)
		}
		return prose.Mark(health.IsCalledSafe(st), "every byte is safe: ") + "all " + prose.Plural(int(r.Shards), "shard") + " are there (asked just now); any " + prose.Plural(st.Withstands, "operator") + " may be lost"
	case status.VerdictEmpty:
		return "nothing is stored yet; next: holdfast backup PATH"
	case status.VerdictUnknown:
		if len(standing.Older) > 0 || len(standing.Refused) > 0 || health.DoubtsBuckets(f) {
			return "not known to be safe: " + whyUnknown(f, st, standing)
		}
		if r.Segments == 0 {
			return "this machine knows of no snapshot, but only " + prose.Plural(standing.Answers, "member") + " answered: there may be some; look again when more are up"
		}
		return "all " + prose.Plural(int(r.Shards), "shard") + " that this machine knows of are there, but only " + prose.Plural(standing.Answers, "member") +
			" answered: newer snapshots may exist, and nothing is known of these"
	case status.VerdictNoBackups:
		if r.Segments == 0 {
			return "not safe: " + health.RefusesBackups(st) + "; nothing is stored yet"
		}
		return "not safe: " + health.RefusesBackups(st) + "; the stored data is intact: all " + prose.Plural(int(r.Shards), "shard") + " are there (asked just now)"
	case status.VerdictLost:
		return "not safe: " + prose.Plural(f.Lost, "segment") + " cannot be rebuilt from the nodes that answer now"
	case status.VerdictDoubtful:
		return "not safe: " + prose.Plural(f.Doubtful, "segment") + " can be rebuilt only if holders that have failed samples have the rest of what they list"
	case status.VerdictWrong:
		return "not safe: some stored data failed verification, or cannot be opened"
	}
	if st.Whole() && st.Buckets != nil {
		return "not safe: all " + prose.Plural(int(r.Shards), "shard") + " are there, but the newest writes to the buckets are on too few operators"
	}
	return fmt.Sprintf("%s can be read, but shards are missing: the worst segment has %s and needs %d; %s; %s",
		everyByte(st), prose.Plural(r.Worst.Live, "shard"), r.Worst.Code.K, health.Margin(st), outlook(st, ch, standing))
}

// outlook says what becomes of missing shards: members rebuild them if a quorum is up, and
// if there are n operators with room to hold them.
func outlook(st status.Status, ch ledger.Charter, standing poll.Standing) string {
	switch step := st.NextForShards(ch, standing); {
	case standing.Answers < ch.Quorum() && len(standing.Refused) > 0:
		return "nothing is repaired or backed up while only " + standing.Refusals()
	case standing.Answers < ch.Quorum():
		return fmt.Sprintf("nothing is repaired or backed up before %d of the %d members answer", ch.Quorum(), len(ch.Members))
	case step.Kind == status.StepReplace && !step.Irreplaceable && len(step.Folders) == 0:
		return "the vault admits no other operator to take what " + strings.Join(step.Names, ", ") + " held; next: " + health.StepText(step)
	case step.Kind != status.StepWait:
		return "next: " + health.StepText(step)
	}
	return "the members rebuild shards that stay missing; check again: holdfast status"
}
