package health

import (
	"holdfast/internal/concern"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/vault/buckets/bucketview"
)

// This file holds what a lone owner reads in place of operators and their shards. Kinds, keys and waits stay.

func (f Facts) lostVoters() (names []string) {
	for _, m := range f.Status.Voters.Lost {
		names = append(names, m.Name)
	}
	return names
}

// RefusesBackups says why nothing can be added to this vault now.
func (f Facts) RefusesBackups() string {
	const none = "no backup is possible now: "
	switch st := f.Status; {
	case !f.Store.Alone:
		return RefusesBackups(st)
	case f.Store.HasFault():
		return none + f.Store.Cause()
	case len(st.Voters.Lost) > 0:
		return none + f.unfinishedDisks()
	case st.Frozen > 0:
		return none + "a change of the vault was interrupted"
	case st.Voters.Accept() && len(f.Standing.Silent) == 0:
		return none + f.Store.Full()
	}
	return none + f.Store.Cause()
}

func (f Facts) unfinishedDisks() string {
	if f.Store.IsBehindCopy() {
		return f.Store.Cause()
	}
	return "the replacement of the disk with " + prose.Some(f.Store.Holding(f.lostVoters()...).Paths()) + " is not finished"
}

// inOwnWords rewords a concern for a lone owner.
func (f Facts) inOwnWords(c concern.Concern) concern.Concern {
	if !f.Store.Alone {
		return c
	}
	vault := "vault " + f.Name
	switch c.Kind {
	case NoBackups:
		c.Subject = notSafe + f.RefusesBackups()
	case DataAtRisk, DataOutOfReach:
		if f.Store.HasFault() || f.Store.IsBehindCopy() {
			c.Subject += ": " + f.Store.Cause()
		}
	case HistoryMissing:
		c.Subject = notKnown + "the store's folders show less of " + vault + " than this machine has seen before"
	case OperatorAway:
		c.Subject = "part of " + vault + " is out of reach: " + f.Store.Holding(c.Key).Cause()
	case HistoryWithheld:
		c.Subject = "some of the vault's history cannot be read from " + prose.Some(f.Store.Holding(f.Standing.Unproved...).Paths())
	case OperatorTrouble:
		c.Subject = "some spare data is missing or damaged in " + prose.Some(f.Store.Holding(f.troubled()...).Paths())
	case BucketsAlarm:
		return f.bucketsInOwnWords(c)
	case VotesLost:
		c.Subject = f.unfinishedDisks()
	}
	return c
}

func (f Facts) bucketsInOwnWords(c concern.Concern) concern.Concern {
	switch alarm := f.Status.Buckets.Alarm(); {
	case alarm != bucketview.Thin && alarm != bucketview.Unchecked:
	case f.Store.HasFault():
		c.Subject = "the newest writes to the buckets are at risk: " + f.Store.Cause()
		return c.With(f.Store.Next()...)
	case alarm == bucketview.Unchecked:
		c = c.With(hintSeeDisks())
	default:
		c.Subject = "the newest writes to the buckets are not on enough disks"
		if b := f.Status.Buckets; b.Running || !b.Restartable {
			c = c.With(hintSeeDisks())
		}
	}
	return c
}

func hintSeeDisks() remedy.Remedy {
	return remedy.Stepf("to see the disks: %v", remedy.Command{"store", "list"})
}

// either chooses between the words for a network and those for a lone owner.
func (f Facts) either(network, disks string) string {
	if f.Store.Alone || f.Store.Elsewhere {
		return disks
	}
	return network
}

// whySilent is the verdict of a lone owner's vault in which too few seats answer.
func (f Facts) whySilent() string {
	if len(f.Status.Voters.Lost) == 0 && f.Status.AcceptsBackups() {
		return f.Store.Cause()
	}
	return f.RefusesBackups()
}
