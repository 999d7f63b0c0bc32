package health

import (
	"slices"
	"time"

	"holdfast/internal/concern"
	"holdfast/internal/remedy"
)

// Concerns lists all that needs a person, the most severe first, and then the notes.
func (f Facts) Concerns() []concern.Concern {
	all := slices.Concat(f.ofRequests(), f.ofVerdict(), f.ofMargin(), f.ofUnchecked(), f.reportedWithRelief(), f.ofDrills(), f.ofJobs(), f.ofDatabases(), f.ofKeepRules(),
		f.ofSources(), f.ofEnds(), f.ofDisks(), f.ofRoom(), f.ofServers(), f.ofLostMachines(), f.ofBehind())
	if f.hasData() {
		all = slices.Concat(all, f.ofBuckets(), f.ofGateways(), f.ofVotes(), f.ofNetwork(), f.ofEvidence(), f.ofOperators(), f.ofReplacements(), f.notes())
	}
	all = f.withoutIdleChanges(all)
	concern.Sort(all)
	return all
}

// Has reports whether a list has a concern of one of some kinds.
func Has(all []concern.Concern, kinds ...concern.Kind) bool {
	return slices.ContainsFunc(all, func(c concern.Concern) bool { return slices.Contains(kinds, c.Kind) })
}

func critical(kind concern.Kind, key, subject string, next ...remedy.Remedy) concern.Concern {
	return concern.Concern{Kind: kind, Key: key, Severity: concern.Critical, Subject: subject}.With(next...)
}

func warning(kind concern.Kind, key, subject string, next ...remedy.Remedy) concern.Concern {
	return concern.Concern{Kind: kind, Key: key, Severity: concern.Warning, Subject: subject}.With(next...)
}

func note(kind concern.Kind, subject string, next ...remedy.Remedy) concern.Concern {
	return concern.Concern{Kind: kind, Severity: concern.Note, Subject: subject}.With(next...)
}

// waitIf returns how long a route is spared a concern that an absence may explain.
//
// SPEC: A proven loss is sent at once, and an absence after it has lasted for 24 hours.
func waitIf(absence bool) time.Duration {
	if absence {
		return concern.Patience
	}
	return 0
}
