package health

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"holdfast/internal/concern"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/p2p/denial"
	"holdfast/vault/buckets/bucketview"
	"holdfast/vault/status"
)

const (
	notSafe  = "not safe: "
	notKnown = "not known to be safe: "
)

// ofVerdict words a verdict that is not safe. A verdict that is unknown for lack of answers is left to ofUnchecked.
func (f Facts) ofVerdict() []concern.Concern {
	if c := f.Headline(); f.hasData() && c.Kind != "" && c.Kind != Blind {
		return []concern.Concern{c}
	}
	return nil
}

// Headline words the verdict of facts that a device has gathered. It has no kind if the vault is safe, and no
// next step if the vault is whole. Otherwise it is also among the concerns.
func (f Facts) Headline() concern.Concern {
	c := f.inOwnWords(f.headline())
	if f.blamesDisks(c) {
		c.Subject += f.disksAtFault()
	}
	if slices.Contains([]concern.Kind{"", DataAtRisk, NoBackups}, c.Kind) {
		c.Subject += SitesClause(f.Status.Sites)
	}
	return c
}

// blamesDisks reports whether a headline ends with disksAtFault.
func (f Facts) blamesDisks(headline concern.Concern) bool {
	return headline.Kind == DataAtRisk || headline.Kind == DataDamaged || f.Verdict() == status.VerdictReduced
}

// namesDamagedFolders reports whether the headline lists the damaged folders.
func (f Facts) namesDamagedFolders() bool {
	isFull := len(f.Status.Next(f.Standing).Full) > 0
	return f.blamesDisks(f.Headline()) && !isFull && len(f.damagedFolders()) > 0
}

// disksAtFault continues a verdict with the working disks that are full, or have not proved what they hold.
func (f Facts) disksAtFault() string {
	if full := f.Status.Next(f.Standing).Full; len(full) > 0 {
		return "; " + f.Store.WhyNoRoom(full)
	}
	paths := f.damagedFolders()
	return prose.Mark(len(paths) > 0, "; data is missing or damaged in "+prose.Some(paths))
}

func (f Facts) damagedFolders() []string {
	if troubled := f.Store.Holding(f.troubled()...); !troubled.HasFault() {
		return troubled.Paths()
	}
	return nil
}

func (f Facts) headline() concern.Concern {
	st, vault := f.Status, "vault "+f.Name
	next := f.PlanFor(st.Next(f.Standing))
	c := concern.Concern{}.With(next...)
	switch f.Verdict() {
	case status.VerdictSafe:
		return concern.Concern{Subject: SafeLabel(st) + vault + " is whole; " + Margin(st)}
	case status.VerdictReduced:
		c.Subject = SafeLabel(st) + "all of " + vault + " can be read, but some spare data is missing; " + Margin(st)
	case status.VerdictEmpty:
		c.Subject = "nothing is stored yet in " + vault
	case status.VerdictUnknown:
		return f.unknown(next)
	case status.VerdictDeleted:
		return f.allDeleted(next)
	case status.VerdictLost:
		return f.unreadable(next)
	case status.VerdictMissing:
		return f.atRisk(next)
	case status.VerdictNoBackups:
		c = critical(NoBackups, "", notSafe+f.whyNoBackups(), next...)
		c.Wait = waitIf(f.awaitsAnswers() && st.Voters.MayLose() >= 0 || st.Frozen > 0)
	default:
		c = critical(DataDamaged, "", notSafe+"some data of "+vault+" may be damaged", next...)
		c.Wait = waitIf(f.Verdict() == status.VerdictDoubtful && f.awaitsAnswers() && !st.Depleted)
	}
	return c
}

// awaitsAnswers reports whether some operator is away, so that the state may mend without a person.
func (f Facts) awaitsAnswers() bool {
	return len(f.Standing.Silent)+len(f.Status.Absent()) > 0 || f.Status.Buckets != nil && len(f.Status.Buckets.Unheard) > 0
}

// unreadable tells data that is lost from data that is out of reach, or is only in a copy.
func (f Facts) unreadable(next remedy.Plan) concern.Concern {
	st, data := f.Status, notSafe+"some data of vault "+f.Name
	from := f.goneFrom()
	switch {
	case st.Gone == 0 && (f.awaitsAnswers() || st.Report.LostCount > 0):
		c := critical(DataOutOfReach, "", data+" cannot be read now", next...)
		c.Wait = waitIf(f.awaitsAnswers())
		return c
	case st.Gone > 0 && !st.IsLost():
		return critical(DataOutOfReach, "", data+" is gone from "+cmp.Or(from, f.either("the nodes", "the disks"))+", but "+InCopy(st), next...)
	case f.hasUncountedCopy():
		return critical(DataLost, "", data+" is gone from "+cmp.Or(from, f.either("the nodes", "the disks"))+prose.Mark(len(st.Rescue.From) > 0, ", but "+InCopy(st)), next...)
	}
	return critical(DataLost, "", data+" is lost"+prose.Mark(from != "", ": it is gone from "+from)+prose.Mark(len(st.Rescue.From) > 0, "; "+InCopy(st)), next...)
}

func (f Facts) hasUncountedCopy() bool {
	mayBeElsewhere := f.Status.Gone > 0 && f.Status.CopiesUnseen
	return mayBeElsewhere || len(f.Status.Rescue.Leads) > len(f.Copies)
}

// IsLost reports whether the verdict calls data lost: it is gone from the nodes, and no uncounted copy may have it.
func (f Facts) IsLost() bool { return f.Headline().Kind == DataLost && !f.hasUncountedCopy() }

// goneFrom names the places that answer, and have lost shards; empty if there are none.
func (f Facts) goneFrom() string {
	names := f.Status.Lacking()
	if paths := f.Store.Holding(names...).Paths(); f.Store.Alone && len(paths) > 0 {
		return prose.Some(paths)
	}
	return prose.Mark(len(names) > 0, "the disks of "+prose.Some(names))
}

// InCopy says what the off-site copies have of the data that the nodes have lost. It is empty if they have none of it.
func InCopy(st status.Status) string {
	r := st.Rescue
	if len(r.From) == 0 {
		return ""
	}
	has := " has"
	if r.Unsure > 0 {
		has = " may have"
	}
	isPart := r.Lost > 0 || !r.FirstHasAll
	return "the off-site copy at " + r.From[0].Place() + has + prose.Mark(isPart, " some of") + " it"
}

func (f Facts) atRisk(next remedy.Plan) concern.Concern {
	st, vault := f.Status, "vault "+f.Name
	text := "all of " + vault + " can be read, but too much spare data is missing; " + Margin(st)
	if doubt := st.BucketDoubt(); doubt != nil {
		text = vault + " lacks spare data, and " + doubt.Error()
	}
	c := critical(DataAtRisk, "", notSafe+text+prose.Mark(!st.AcceptsBackups(), "; no backup is possible")+
		prose.Mark(st.StoppedByChange(), ", because a change of the vault was interrupted")).With(next...)
	c.Wait = waitIf(!st.Depleted && st.Voters.MayLose() >= 0 && (f.awaitsAnswers() || len(st.Lacking()) == 0 && st.AcceptsBackups() && !f.lacksRoom()))
	return c
}

// lacksRoom reports whether full nodes are what keeps the vault from being whole, or from taking backups.
func (f Facts) lacksRoom() bool {
	kind := f.Status.Next(f.Standing).Kind
	return f.hasData() && (kind == status.StepMakeRoom || kind == status.StepMoreSpace)
}

func (f Facts) whyNoBackups() string {
	if st := f.Status; st.Next(f.Standing).Kind == status.StepMoreSpace {
		return "no backup is possible now, because the operators have no space left for vault " + f.Name + prose.Mark(st.Capacity.Kept, "; "+keptForOthers)
	}
	return RefusesBackups(f.Status)
}

func (f Facts) unknown(next remedy.Plan) concern.Concern {
	findings := f.Status.Findings(f.Standing)
	c := critical(Blind, "", "", next...)
	c.Wait = concern.Patience
	switch {
	case DoubtsBuckets(findings):
		c.Subject = notKnown + WhyBucketsUnknown(findings, f.Status)
		if errors.Is(findings.Doubt, bucketview.ErrLacksKey) {
			return f.bucketsHidden(c)
		}
	case len(f.Standing.Older) > 0:
		c.Kind, c.Wait = HistoryMissing, waitIf(len(f.Standing.Silent) > 0)
		c.Subject = notKnown + "the operators show less of vault " + f.Name + " than this machine has seen before"
	case f.Store.Alone:
		c.Subject = notKnown + f.whySilent()
	case len(f.Standing.Refused) > 0:
		c.Subject = notKnown + "vault " + f.Name + ": " + f.Standing.Refusals()
	default:
		c.Subject = fmt.Sprintf(notKnown+"only %d of the %d operators of vault %s answer", f.Standing.Answers, f.Standing.Members, f.Name)
	}
	return c
}

// bucketsHidden is the lasting verdict of a device that lacks the newest key. It must not hide that backups have stopped.
func (f Facts) bucketsHidden(c concern.Concern) concern.Concern {
	if f.Status.AcceptsBackups() {
		return warning(BucketsHidden, "", c.Subject, HintNewestKey())
	}
	c.Kind, c.Wait = NoBackups, waitIf(f.awaitsAnswers())
	return c
}

// DoubtsBuckets reports whether enough members answer, and the buckets are what could not be judged.
func DoubtsBuckets(f status.Findings) bool { return errors.Is(f.Doubt, bucketview.ErrUnchecked) }

// WhyBucketsUnknown words such a doubt.
func WhyBucketsUnknown(f status.Findings, st status.Status) string {
	if !f.Accepts {
		return f.Doubt.Error() + "; " + RefusesBackups(st)
	}
	return f.Doubt.Error() + "; everything else is there"
}

// MayGo says how many more operators may be lost.
func MayGo(withstands int) string {
	if withstands <= 0 {
		return "no further operator may be lost"
	}
	return "any " + prose.Plural(withstands, "more operator") + " may be lost"
}

// Refused lists those of Silent that answer and refuse.
func (f Facts) Refused() denial.List {
	all := f.Standing.Refused
	for _, h := range f.Status.Holders {
		all = all.With(h.Name, h.Err)
	}
	return all
}

// Silent names the operators that have not answered, or have refused.
func (f Facts) Silent() []string {
	names := slices.Clone(f.Standing.Silent)
	for _, h := range f.Status.Holders {
		if h.Err != nil {
			names = append(names, h.Name)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}
