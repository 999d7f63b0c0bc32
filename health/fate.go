package health

import "holdfast/vault/status"

// Fate is what an imagined loss would do to the data on the nodes. Fallback says whether a copy would make up for it.
type Fate string

// The fates.
const (
	FateSnapshotsLost Fate = "lost"
	FateObjectsLost   Fate = "buckets" // and no snapshot
	FateUnusable      Fate = "unusable"
	FateCutOff        Fate = "cut_off" // out of reach until its nodes find another relay
	FateDoubtful      Fate = "doubtful"
	FateInTrash       Fate = "in_trash" // every snapshot is, and was not examined
	FateUnsure        Fate = "unsure"   // what is known would survive
	FateNothing       Fate = "nothing"  // there is nothing to lose
	FateSurvives      Fate = "survives"
)

// FateOf judges a loss by the findings of the status after it.
func FateOf(loss status.Loss, f status.Findings) Fate {
	switch f.Verdict() {
	case status.VerdictLost:
		if len(loss.Broken) == 0 {
			return FateObjectsLost
		}
		return FateSnapshotsLost
	case status.VerdictWrong:
		return FateUnusable
	case status.VerdictCutOff:
		return FateCutOff
	case status.VerdictDoubtful:
		return FateDoubtful
	}
	switch st := loss.After; {
	case st.InTrash():
		return FateInTrash
	case f.Doubt != nil:
		return FateUnsure
	case st.Report.Segments == 0, len(st.Deleted) > 0:
		return FateNothing
	}
	return FateSurvives
}
