package health

import (
	"slices"
	"strings"

	"holdfast/internal/concern"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/ledger"
	"holdfast/placement/holdings"
	"holdfast/recovery/keptkit"
	"holdfast/vault"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/follow"
	"holdfast/vault/status"
)

// HintCopy is the step from one's own disks towards a vault that survives its machine.
func HintCopy() remedy.Remedy {
	return remedy.Stepf("ask a friend to keep a copy with %v, or use a bucket or a disk: %v", remedy.Command{"offsite", "keep", "DIR", "--offer", "SIZE"}, HintOffsite())
}

// HintToSurvive is HintCopy, unless the best of the copies lacks only a step to count.
func HintToSurvive(copies []holdings.Copy) remedy.Remedy {
	if len(copies) == 0 {
		return HintCopy()
	}
	switch copies[0].Cover() {
	case holdings.NeedsKit:
		return remedy.Stepf("print the kit, which opens the off-site copy: %v", remedy.Command{"vault", "paper"})
	case holdings.Incomplete, holdings.Harmed:
		return remedy.Stepf("see what the off-site copy needs: %v", remedy.Command{"offsite", "list"})
	}
	return HintCopy()
}

// Margin says what a vault survives: in disks and machines if it has a store, and else in operators.
func Margin(st status.Status) string {
	p := st.Places
	if p == nil {
		return MayGo(st.Withstands)
	}
	if st.Withstands <= 0 {
		return "no further disk or machine may be lost"
	}
	if len(p.Exposed) > 0 {
		return "some data would not survive the loss of " + DiskNames(p.Exposed)
	}
	return survival(st) + prose.Mark(p.NeedsKitCopy && p.DisksMayFail > 0, "; "+KitCondition) +
		prose.Mark(len(p.Unsure) > 0, "; the system does not say which disk holds "+prose.Some(p.Unsure)+", so the folders count as one disk")
}

func notOnPaper(s *vault.Session) []string {
	lacking := keptkit.NotOnPaper(s.Replica.Home, s.Replica.Profile)
	return slices.Concat(lacking.Disks, lacking.Copies)
}

func (f Facts) kitLacksPlace() concern.Concern {
	places := strings.Join(f.NotOnPaper, ", ")
	c := note(KitLacksPlace, "the paper kit lacks "+places, remedy.Stepf("write it there, then: %v", remedy.Command{"vault", "paper", "--noted"}))
	c.Key = places
	return c
}

func survival(st status.Status) string {
	p := st.Places
	machine := storeMachine(p)
	switch p.Cover {
	case status.CoverMachines:
		return "it survives the loss of any " + prose.Plural(st.MayFail(), "machine") + ", " + machine + " included"
	case status.CoverNoMachine:
		return "no further machine may be lost"
	case status.CoverNoDisk:
		if p.CopySurvives && p.CopyLacksSince.IsZero() {
			return "it survives mistakes, and its off-site copy survives the loss of a disk or of " + machine
		}
		return "it survives mistakes, but not the loss of a disk or of " + machine + exceptInCopy(st)
	}
	disks := "any one disk"
	if p.Cover == status.CoverEitherDisk {
		disks = "either disk"
	} else if p.Cover == status.CoverTwoDisks && st.Withstands >= 2 {
		disks = "any two disks"
	}
	if p.CopySurvives && p.CopyLacksSince.IsZero() {
		return "it survives mistakes and the loss of " + disks + ", and its off-site copy survives that of " + machine
	}
	return "it survives mistakes and the loss of " + disks + ", but not of " + machine + exceptInCopy(st)
}

// exceptInCopy qualifies the loss of the store's machine, if a copy has older data or may exist unseen.
func exceptInCopy(st status.Status) string {
	switch p := st.Places; {
	case p.CopySurvives:
		return "; its off-site copy lacks what was stored since " + Moment(p.CopyLacksSince, st.Asked)
	case p.CopiesUnseen && !p.Here:
		return ", unless another machine keeps an off-site copy"
	}
	return ""
}

// DiskNames names some disks of a store, of which any one is meant.
func DiskNames(disks []status.Disk) string {
	var names []string
	for _, d := range disks {
		names = append(names, prose.Mark(len(d.Folders) > 0, "the disk with ")+d.Name())
	}
	return strings.Join(names, " or ")
}

func storeMachine(p *status.Places) string {
	if p.Here {
		return "this machine"
	}
	return "the store's machine"
}

// GrowthText says what more seats for other operators take, and names the way without that.
func GrowthText(ch ledger.Charter) remedy.Remedy {
	cooling := prose.FormatSpan(ch.Terms().Cooling)
	needs := "the guardians' approval and up to " + cooling
	if len(ch.Guardians) == 0 {
		needs = "guardians, " + cooling + " to appoint them, and up to " + cooling + " more"
	}
	return remedy.Stepf("more seats for others need %s; a new vault needs neither guardians nor a wait, but uploads everything again: %v", needs, HintMove())
}

// IsSmall reports whether a vault has so few members that its words alone can never add one.
func IsSmall(ch ledger.Charter) bool { return len(ch.Members) > 0 && ch.Faults() == 0 }

// ofPlaces lists the notes of a vault that could survive more, or is on its way there.
func (f Facts) ofPlaces() (all []concern.Concern) {
	if len(f.Handover.Moving) > 0 {
		all = append(all, note(SeatMoving, "data is still moving away from "+prose.Some(f.Handover.Moving), remedy.Stepf("keep its machine and disk running")))
	}
	if spare := f.Handover.Spare; len(spare) > 0 {
		all = append(all, note(SeatSpare, "this vault no longer needs "+prose.Some(spare),
			remedy.Stepf("check that your paper kit has the new addresses, then: %v", remedy.Command{"store", "retire", spare[0]})))
	}
	p := f.Status.Places
	onOneMachine := p != nil && p.NeedsMachine && len(f.Copies) == 0 && (p.Here || !p.CopiesUnseen)
	growing := len(f.Due) > 0 && !f.holdsBackHandover() || len(f.Handover.Moving) > 0
	hasMore := f.Charter.Operators() > len(f.Charter.Members) || slices.ContainsFunc(f.Due, func(i follow.Item) bool { return i.Kind == follow.Arrives })
	seatWaits := slices.ContainsFunc(f.Due, func(i follow.Item) bool { return i.Kind == follow.HandsOver && i.Waits })
	switch {
	case f.Moves.Folder != "": // an old vault is ended, and does not grow
	case len(f.Due) > 0 && slices.ContainsFunc(f.OpenCases(), changesRules): // the request says what is next
	case seatWaits && f.Growth.Others >= follow.EnoughOthers, IsSmall(f.Charter) && hasMore:
		all = append(all, note(GrowthWaits, "other operators could take seats", GrowthText(f.Charter)))
	case onOneMachine && !growing && f.Verdict().Safe():
		all = append(all, note(OneMachine, "the data depends on "+storeMachine(p), HintCopy()))
	case f.Status.OnlyHere.Nodes && !needsStore(f.Status) && f.Verdict().Safe():
		c := note(OneMachine, "all nodes have this machine's address, so the data may be lost with it", HintToSurvive(f.Copies))
		c.Brief = "the data depends on this machine"
		all = append(all, c)
	}
	return all
}

func changesRules(k requests.Case) bool { return k.Request.Kind == ledger.RequestCharter }
