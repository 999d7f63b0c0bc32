package status

import (
	"errors"
	"slices"

	"holdfast/erasure"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/placement/holdings"
	"holdfast/vault/buckets/bucketview"
)

// StepKind is what the owner should do next. The command line and the web page each have words for it.
type StepKind string

// The steps.
const (
	StepNone         StepKind = "none"
	StepBackup       StepKind = "backup"        // make a backup: the vault has none
	StepUndo         StepKind = "undo"          // bring the snapshots back from the trash
	StepCheck        StepKind = "check"         // read all data
	StepAskOperators StepKind = "ask_operators" // whether nodes were restored from old images
	StepBringBack    StepKind = "bring_back"    // Names
	StepReplace      StepKind = "replace"       // bring back Names, or put other operators in their place
	StepAddServer    StepKind = "add_server"    // bring back servers of Names that have no vote, or add others
	StepWait         StepKind = "wait"          // for the members to repair, or for a running gateway to commit
	StepBackupAgain  StepKind = "backup_again"  // the members' ledgers were full
	StepChangeCode   StepKind = "change_code"   // to Code
	StepCertify      StepKind = "certify"       // Names must renew their certificates
	StepMoreSpace    StepKind = "more_space"
	StepFinishChange StepKind = "finish_change"
	StepRenewVotes   StepKind = "renew_votes"
	StepStartGateway StepKind = "start_gateway" // it commits the open logs of the buckets
	StepRetry        StepKind = "retry"         // when more nodes answer
	StepAskReader    StepKind = "ask_reader"    // only a device that may read can check the buckets
	StepListLost     StepKind = "list_lost"     // no repair brings the data back, so find out what it was
	StepMove         StepKind = "move"          // to a new vault: this one can never take a backup again
	StepMakeRoom     StepKind = "make_room"     // at Names, which are too full to take the missing shards
	StepFromCopy     StepKind = "from_copy"     // the off-site copy at Names gives back what the nodes have lost
	StepFetchCopy    StepKind = "fetch_copy"    // the same, after its disk is connected
	StepOtherCopy    StepKind = "other_copy"    // no copy that this machine knows has the lost data, but another machine's may
)

// Step is the next step, with the operators or the code that it is about.
type Step struct {
	Kind  StepKind
	Names []string
	Code  erasure.Code `json:",omitzero"`

	// The operators in Behind are silent because their Relays are. Names has the relays in their place.
	Relays, Behind []string `json:",omitzero"`

	// Servers are those of Names that are down.
	Servers []Server `json:",omitzero"`
	// Partial are those of Names whose nodes all answer, but lack a volume.
	Partial []string `json:",omitzero"`
	// Folders are those of Names, if all of these are seats of this machine's store.
	Folders []string `json:",omitzero"`
	// Full takes the place of Folders for StepMakeRoom.
	Full []string `json:",omitzero"`
	// Irreplaceable says that the vault would refuse to replace these operators, so only a new vault can have others.
	Irreplaceable bool `json:",omitzero"`
	// Voteless are the members that have lost their votes, for StepRenewVotes and StepMove.
	Voteless []string `json:",omitzero"`
	// ThenFinish says that an unfinished change will still stop backups when Names are back.
	ThenFinish bool `json:",omitzero"`
	// Outdated are those of Voteless that may be servers which were rebuilt elsewhere, and have started again.
	Outdated []string `json:",omitzero"`
	// Leads are the copies to name before data is called lost.
	Leads []holdings.Lead `json:",omitzero"`
}

// BringBack returns the step for silent operators. One that is cut off with its relays can do nothing about it.
func (st Status) BringBack(silent []string) Step {
	s := Step{Kind: StepBringBack, ThenFinish: !st.HasQuorum() && st.StoppedByChange()}
	for _, name := range silent {
		i := slices.IndexFunc(st.Reach.Stranded, func(r Relayed) bool { return r.Name == name })
		if i < 0 {
			s.Names = append(s.Names, name)
			continue
		}
		s.Behind, s.Relays = append(s.Behind, name), append(s.Relays, st.Reach.Stranded[i].Through...)
	}
	slices.Sort(s.Relays)
	s.Relays = slices.Compact(s.Relays)
	s.Names = slices.Concat(s.Relays, slices.DeleteFunc(s.Names, func(name string) bool { return slices.Contains(s.Relays, name) }))
	s.Servers, s.Partial = st.downOf(s.Names), st.partialOf(s.Names)
	return st.withFolders(s)
}

// BringBackOrReplace returns the step for silent operators that the vault needs in the long run.
func (st Status) BringBackOrReplace(silent []string) Step {
	if s := st.BringBack(silent); len(s.Relays) > 0 || !st.Voters.Accept() { // no change passes without a quorum
		s.ThenFinish = false // the verdict says that
		return s
	}
	return st.replacement(silent)
}

// Next returns the step that answers the verdict.
func (st Status) Next(standing poll.Standing) Step {
	switch f := st.Findings(standing); f.Verdict() {
	case VerdictSafe:
		return Step{Kind: StepNone}
	case VerdictEmpty, VerdictDeleted:
		if st.InTrash() {
			return Step{Kind: StepUndo}
		}
		if f.Deleted && !f.Accepts {
			return st.NextForBackups(standing)
		}
		return Step{Kind: StepBackup}
	case VerdictUnknown:
		return st.NextForDoubt(f, standing)
	case VerdictNoBackups:
		return st.NextForBackups(standing)
	case VerdictWrong, VerdictDoubtful:
		return Step{Kind: StepCheck}
	}
	return st.NextForShards(st.charter, standing)
}

// NextForDoubt returns the step that answers the verdict unknown.
func (st Status) NextForDoubt(f Findings, standing poll.Standing) Step {
	switch {
	case len(standing.Older) > 0:
		return Step{Kind: StepAskOperators}
	case len(st.Voters.Lost) > 0 && !st.Voters.Accept():
		return st.NextForVotes(standing)
	case !errors.Is(f.Doubt, bucketview.ErrUnchecked):
		return st.BringBack(standing.Silent)
	case !f.Accepts:
		return st.NextForBackups(standing)
	case errors.Is(f.Doubt, bucketview.ErrBlind):
		return Step{Kind: StepAskReader}
	}
	return Step{Kind: StepRetry}
}

// OnlyLimited reports whether nothing but the members' full ledgers stops backups.
func (st Status) OnlyLimited() bool { return st.Limited && st.Voters.Accept() && st.Room.Enough() }

// NextForBackups returns what makes backups possible again.
func (st Status) NextForBackups(standing poll.Standing) Step {
	switch {
	case st.OnlyLimited():
		return Step{Kind: StepBackupAgain}
	case st.Voters.Accept() && len(st.Room.Codes) > 0:
		return Step{Kind: StepChangeCode, Code: st.Room.Codes[0]}
	case len(st.Room.Expired) > 0 && !st.Room.Enough():
		return Step{Kind: StepCertify, Names: st.Room.Expired}
	case st.Voters.Accept() && len(st.failing()) > 0: // no room is missing
		return st.BringBack(st.failing())
	case st.Voters.Accept() && len(standing.Silent) == 0:
		return Step{Kind: StepMoreSpace, Irreplaceable: st.irreplaceable}
	case st.awaitsFinish():
		return Step{Kind: StepFinishChange}
	case len(st.Voters.Lost) > 0:
		return st.NextForVotes(standing)
	}
	return st.BringBack(standing.Silent)
}

// NextForVotes returns what can be done about members that have lost their votes. New vote keys need a quorum, or
// else enough members for a rescue.
func (st Status) NextForVotes(standing poll.Standing) Step {
	v := st.Voters
	rescuers := ledger.RescueQuorum(v.Members)
	var voteless []string
	for _, m := range v.Lost {
		voteless = append(voteless, m.Name)
	}
	silent := slices.DeleteFunc(slices.Clone(standing.Silent), func(name string) bool { return slices.Contains(voteless, name) })
	switch {
	case v.MayLose() < 0 && v.Members-len(v.Lost) < rescuers:
		return Step{Kind: StepMove, Voteless: voteless}
	case len(silent) > 0 && !v.Accept() && (v.MayLose() >= 0 || v.Able < rescuers):
		return st.BringBack(silent)
	}
	return Step{Kind: StepRenewVotes, Voteless: voteless, Outdated: st.servers.outdated}
}

// NextForShards returns what brings missing shards back.
func (st Status) NextForShards(ch ledger.Charter, standing poll.Standing) Step {
	away, stuck := st.Away(ch)
	lacksQuorum := standing.Answers < ch.Quorum() || !st.HasQuorum()
	switch {
	case st.Gone > 0:
		return st.NextForLoss()
	case st.awaitsFinish() && st.Report.LostCount == 0:
		return Step{Kind: StepFinishChange}
	case len(st.Voters.Lost) > 0 && !st.Voters.Accept() && st.Report.LostCount == 0:
		return st.NextForVotes(standing)
	case lacksQuorum && len(standing.Silent) > 0:
		return st.BringBack(standing.Silent)
	case st.Report.LostCount > 0 && len(st.Absent()) > 0:
		return st.BringBack(st.Absent())
	case st.Whole() && (st.Buckets.Alarm() == bucketview.Thin || st.exposed()):
		return st.nextForLogs(standing)
	case len(away) == 0 && st.Voters.Accept() && !st.Room.Enough(): // nor for repair
		return st.NextForBackups(standing)
	case len(st.BringBack(away).Relays) > 0:
		return st.BringBack(away)
	case stuck:
		return st.replacement(away)
	}
	return st.nextForRepair(away)
}

// nextForLogs returns what makes the newest writes to the buckets safe. No repair looks after them.
func (st Status) nextForLogs(standing poll.Standing) Step {
	switch running := st.Buckets != nil && st.Buckets.Running; {
	case running && len(standing.Silent) > 0:
		return st.BringBack(standing.Silent)
	case running && len(st.failing()) > 0:
		return st.BringBack(st.failing())
	case running && len(st.full()) > 0:
		return st.makeRoom(st.full())
	case running: // it commits them by itself
		return Step{Kind: StepWait}
	}
	return Step{Kind: StepStartGateway}
}

// nextForRepair advises waiting only if nothing stands in the way of repair.
func (st Status) nextForRepair(away []string) Step {
	switch r := st.repair; {
	case r.Obstacle == holdings.NoSource && st.Report.LostCount > 0:
		return Step{Kind: StepCheck}
	case r.Obstacle == holdings.NoSource, r.Obstacle == holdings.NoObstacle: // a search has found the source
		return Step{Kind: StepWait}
	case len(away) > 0:
		return st.BringBackOrReplace(away)
	case r.Obstacle == holdings.NoRoom:
		return st.makeRoom(r.Full)
	case len(st.Room.Expired) > 0:
		return Step{Kind: StepCertify, Names: st.Room.Expired}
	case len(r.Barred) > 0:
		return st.BringBackOrReplace(st.operatorNames(r.Barred))
	}
	return Step{Kind: StepMoreSpace, Irreplaceable: st.irreplaceable}
}

func (st Status) makeRoom(operators []ident.PublicKey) Step {
	s := st.withFolders(Step{Kind: StepMakeRoom, Names: st.operatorNames(operators), Irreplaceable: st.irreplaceable})
	s.Full, s.Folders = s.Folders, nil
	return s
}

// NextForLoss returns the step for segments that are Gone. Only one that no copy can have is given up.
func (st Status) NextForLoss() Step {
	s := fromCopy(st.Rescue)
	if s.Kind == StepListLost && st.CopiesUnseen {
		s.Kind = StepOtherCopy
	}
	if st.IsLost() {
		s.Leads = st.Rescue.Leads
	}
	return s
}

// NextWithoutAbsent returns the step that puts back what cannot be read without the absent nodes, if a copy may have it.
func (st Status) NextWithoutAbsent(copies []holdings.Copy) (s Step, helps bool) {
	if st.held == nil {
		return s, false
	}
	s = fromCopy(st.held.RescueWithoutAbsent(copies))
	return s, s.Kind != StepListLost
}

func fromCopy(r holdings.Rescue) Step {
	switch {
	case len(r.From) == 0:
		return Step{Kind: StepListLost}
	case r.From[0].Away:
		return Step{Kind: StepFetchCopy, Names: []string{r.From[0].Address}}
	}
	return Step{Kind: StepFromCopy, Names: []string{r.From[0].Address}}
}
